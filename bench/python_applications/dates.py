from _calendar import to_fields, to_seconds

for day in range(100):
    fields = to_fields(1800000000 + day * 90000)
    text = "{}-{:02}-{:02} {:02}:{:02}".format(*fields)
print(text, to_seconds(*fields[:6]))
