"""time.strftime, in English. An unknown directive is kept."""

# deploy may enable: from _zone_text import zone_text

_DAYS = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday"
_MONTHS = "January February March April May June July August September October November December"


def _field(code: str, fields: tuple[int, ...]) -> str:
    if code in "YmdHMS":
        return "%02d" % fields["YmdHMS".index(code)]
    if code in "aAbB":
        name = _DAYS.split()[fields[6]] if code in "aA" else _MONTHS.split()[fields[1] - 1]
        return name if code.isupper() else name[:3]
    if code in "FT":
        return to_text("%Y-%m-%d" if code == "F" else "%H:%M:%S", fields)
    if code in "yI":
        return "%02d" % (fields[0] % 100 if code == "y" else fields[3] % 12 or 12)
    if code in "jw":
        return "%03d" % fields[7] if code == "j" else str((fields[6] + 1) % 7)
    # deploy may enable: if code in "zZ": return zone_text(code, fields)
    half = "AM" if fields[3] < 12 else "PM"
    return {"p": half, "P": half, "%": "%"}.get(code, "%" + code)


def to_text(format: str, fields: tuple[int, ...]) -> str:
    text = ""
    while 0 <= (at := format.find("%")) < len(format) - 1:
        text += format[:at] + _field(format[at + 1], fields)
        format = format[at + 2 :]
    return text + format
