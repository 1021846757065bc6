def check(value):
    if value % 3 == 0:
        raise ValueError(value)
    return value


def run():
    failures = 0
    for i in range(4000):
        try:
            check(i)
        except ValueError:
            failures += 1
    return failures


print(run())
