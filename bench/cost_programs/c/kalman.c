// f64: a Kalman filter for position, speed and acceleration.
#include "programs.h"

enum { STATES = 3, STEPS = 500 };
typedef double Matrix[STATES][STATES];

// Sets `out` to `left` times the transpose of `right`.
static void multiply(Matrix out, Matrix left, Matrix right) {
    for (int row = 0; row < STATES; row++) {
        for (int column = 0; column < STATES; column++) {
            double sum = 0;
            for (int k = 0; k < STATES; k++) {
                sum += left[row][k] * right[column][k];
            }
            out[row][column] = sum;
        }
    }
}

uint32_t kalman(void) {
    Matrix model = {{1, 0.1, 0.005}, {0, 1, 0.1}, {0, 0, 1}};
    Matrix covariance = {{1, 0, 0}, {0, 1, 0}, {0, 0, 1}};
    double state[STATES] = {0};
    uint32_t seed = 1;
    for (int step = 0; step < STEPS; step++) {
        state[0] += model[0][1] * state[1] + model[0][2] * state[2];
        state[1] += model[1][2] * state[2];
        Matrix half;
        multiply(half, model, covariance);
        multiply(covariance, half, model);
        covariance[2][2] += 0.01;
        const double measured = 0.002 * step * step + (next_random(&seed) % 1000) / 997.0;
        const double error = measured - state[0];
        const double first[STATES] = {covariance[0][0], covariance[0][1], covariance[0][2]};
        for (int row = 0; row < STATES; row++) {
            const double gain = first[row] / (first[0] + 0.25);
            state[row] += gain * error;
            for (int column = 0; column < STATES; column++) {
                covariance[row][column] -= gain * first[column];
            }
        }
    }
    return (uint32_t)(state[0] * 1000);
}
