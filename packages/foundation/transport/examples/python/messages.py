"""The fields of the .proto files that this example uses, and just enough of Protocol Buffers to need no compiler.

A larger program would generate its classes with protoc instead.
"""
import json
from types import SimpleNamespace


class fixed32(int):
    pass


# The number and the type of each field. A list is a repeated string.
LINK = dict(kind=(1, int), node=(4, str), wire=(5, int), reason=(6, str))
HELLO = dict(sender=(11, str), wire=(12, int), incarnation=(3, str), to=(4, str), address=(5, str), bulk=(6, int), connection=(7, int))
_COMMON = dict(kind=(1, int), incarnation=(2, fixed32))
ENVELOPE = dict(_COMMON, id=(3, int), method=(4, fixed32), timeout_ms=(5, int), code=(7, str), message=(8, str), body=(15, bytes))
PUBLISH = dict(_COMMON, sequence=(3, int), topic=(4, str), body=(5, bytes), prefixes=(6, list), token=(8, fixed32))
PIPELINE = dict(_COMMON, id=(3, int), credit=(4, int), body=(5, bytes), code=(6, str), message=(7, str))
JSON = dict(text=(1, str))

VARINT, FIXED64, BYTES, FIXED32 = 0, 1, 2, 5


def to_json(value):
    """The body that `jsonCodec` reads."""
    return encode(JSON, text=json.dumps(value))


def from_json(body):
    return json.loads(decode(JSON, body).text)


def encode(schema, **values):
    out = b""
    for name, (number, kind) in schema.items():
        if name not in values:
            continue
        if kind is int:
            out += _varint(number << 3 | VARINT) + _varint(values[name])
        elif kind is fixed32:
            out += _varint(number << 3 | FIXED32) + values[name].to_bytes(4, "little")
        else:
            for item in values[name] if kind is list else [values[name]]:
                data = item if kind is bytes else item.encode()
                out += _varint(number << 3 | BYTES) + _varint(len(data)) + data
    return out


def decode(schema, data):
    """Missing fields get their defaults, and unknown fields are skipped. Raises ValueError."""
    values = {name: kind() for name, (_, kind) in schema.items()}
    for number, value in _fields(data):
        for name, (wanted, kind) in schema.items():
            if wanted != number:
                continue
            if isinstance(value, int) != (kind is int):
                raise ValueError(f"the field {name} has the wrong type")
            if kind is list:
                values[name].append(value.decode())
            elif kind is fixed32:
                values[name] = int.from_bytes(value, "little")
            else:
                values[name] = value.decode() if kind is str else value
    return SimpleNamespace(**values)


def _fields(data):
    at = 0
    while at < len(data):
        tag, at = _read_varint(data, at)
        if tag & 7 == VARINT:
            value, at = _read_varint(data, at)
        else:
            size, at = _read_varint(data, at) if tag & 7 == BYTES else (8 if tag & 7 == FIXED64 else 4, at)
            value, at = data[at : at + size], at + size
        yield tag >> 3, value


def _varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def _read_varint(data, at):
    number = 0
    for i, byte in enumerate(data[at : at + 10]):
        number |= (byte & 127) << 7 * i
        if byte < 128:
            return number, at + i + 1
    raise ValueError("the message is truncated")
