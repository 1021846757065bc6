def run():
    average = 0.0
    for i in range(6000):
        average += 0.1 * (i % 50 / 2 - average)
    return round(average)


print(run())
