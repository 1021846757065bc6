"""The type `complex`, which the runtime lacks. deploy rewrites the literals and the name to use this class."""

import math


def _operator(function: object, is_reflected: bool = False) -> object:
    """Makes a method of a function of two complex numbers."""

    def method(self: "complex", other: object) -> object:
        if not isinstance(other, (int, bool, float, complex)):
            return NotImplemented
        other = complex(other)
        return function(other, self) if is_reflected else function(self, other)

    return method


def _sum(a: "complex", b: "complex") -> "complex":
    return complex(a.real + b.real, a.imag + b.imag)


def _difference(a: "complex", b: "complex") -> "complex":
    return complex(a.real - b.real, a.imag - b.imag)


def _product(a: "complex", b: "complex") -> "complex":
    return complex(a.real * b.real - a.imag * b.imag, a.real * b.imag + a.imag * b.real)


def _quotient(a: "complex", b: "complex") -> "complex":
    scale = max(abs(b.real), abs(b.imag))  # so that the squares neither overflow nor vanish
    if not scale:
        raise ZeroDivisionError("complex divide by zero")
    conjugate = complex(b.real / scale, -b.imag / scale)
    dividend = _product(a, conjugate)
    divisor = _product(b, conjugate).real
    return complex(dividend.real / divisor, dividend.imag / divisor)


def _power(base: "complex", exponent: "complex") -> "complex":
    if not base:
        if exponent.imag or exponent.real < 0:
            raise ZeroDivisionError("0.0 to a complex power")
        return complex(not exponent)
    logarithm = complex(math.log(abs(base)), math.atan2(base.imag, base.real))
    scaled = _product(exponent, logarithm)
    length = math.exp(scaled.real)
    return complex(length * math.cos(scaled.imag), length * math.sin(scaled.imag))


def _are_equal(a: "complex", b: "complex") -> bool:
    return a.real == b.real and a.imag == b.imag


class complex:
    """As in MicroPython, it has the attributes `real` and `imag`, and no `conjugate`."""

    def __init__(self, real: object = 0, imag: object = 0) -> None:
        if isinstance(real, str):
            raise NotImplementedError("a pod's complex does not parse text: pass two numbers")
        if hasattr(real, "__complex__"):
            real = real.__complex__()
        if isinstance(real, complex):
            self.real, self.imag = real.real, real.imag
        else:
            self.real, self.imag = math.ldexp(real, 0), 0.0  # unlike `float`, it refuses text
        if isinstance(imag, complex):
            self.real -= imag.imag
            self.imag += imag.real
        else:
            self.imag += math.ldexp(imag, 0)

    __add__ = __radd__ = _operator(_sum)
    __sub__, __rsub__ = _operator(_difference), _operator(_difference, True)
    __mul__ = __rmul__ = _operator(_product)
    __truediv__, __rtruediv__ = _operator(_quotient), _operator(_quotient, True)
    __pow__, __rpow__ = _operator(_power), _operator(_power, True)
    __eq__ = _operator(_are_equal)

    def __pos__(self) -> "complex":
        return self

    def __neg__(self) -> "complex":
        negated = complex(-self.real)
        negated.imag = -self.imag  # the constructor would drop the sign of a zero
        return negated

    def __abs__(self) -> float:
        return math.sqrt(self.real * self.real + self.imag * self.imag)

    def __bool__(self) -> bool:
        return bool(self.real or self.imag)

    def __hash__(self) -> int:
        return hash(self.real) ^ hash(self.imag)

    def __repr__(self) -> str:
        imaginary = "%.7gj" % self.imag
        if not self.real:
            return imaginary
        return "(%.7g%s%s)" % (self.real, "" if imaginary.startswith("-") else "+", imaginary)
