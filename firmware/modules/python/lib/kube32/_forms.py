"""The encodings of URLs, forms and HTML."""

from binascii import unhexlify

from kube32._server import _BadRequest


def unquote(text: str) -> str:
    parts = text.encode().split(b"%")
    data = parts.pop(0)
    try:
        for part in parts:
            data += unhexlify(part[:2] or "?") + part[2:]
        return data.decode()
    except ValueError:
        raise _BadRequest("invalid percent-encoding")


def fields(text: str, separator: str) -> dict[str, str]:
    """Cookies, which ";" separates, have no standard encoding."""
    found = {}
    for field in text.split(separator):
        name, _, value = field.strip().partition("=")
        if separator == "&":
            name, value = unquote(name.replace("+", " ")), unquote(value.replace("+", " "))
        if name:
            found[name] = value
    return found


def escape(value: object) -> str:
    """The value as text that is safe inside HTML elements and quoted attributes."""
    text = str(value)
    for character in "&<>\"'":
        text = text.replace(character, f"&#{ord(character)};")
    return text
