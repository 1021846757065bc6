def run():
    total, values = 0, list(range(100))
    for i in range(20000):
        total = (total + i * 3 + values[i % 100]) & 0xFFFF
    return total


print(run())
