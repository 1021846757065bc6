"""Signs and verifies JSON Web Tokens with ES256 (RFC 7515, 7518). The caller checks the claims."""

import hashlib

import orjson
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from jwt import InvalidAlgorithmError, InvalidSignatureError, InvalidTokenError, Key, PyJWS
from jwt.algorithms import ECAlgorithm
from jwt.utils import base64url_encode

from kube32.model.objects import Obj

_ALGORITHM = "ES256"
_JWS = PyJWS(algorithms=[_ALGORITHM])


class BadToken(Exception):
    """A text is not a token that was signed with this key. str() says why."""


def key_id(key: ec.EllipticCurvePublicKey) -> str:
    """The `kid` of a key, computed like in Kubernetes: the SHA-256 of its DER form."""
    der = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return base64url_encode(hashlib.sha256(der).digest()).decode()


def sign(key: ec.EllipticCurvePrivateKey, claims: Obj) -> str:
    """Returns a signed token with these claims."""
    header = {"kid": key_id(key.public_key()), "typ": None}  # Kubernetes' tokens have no `typ`
    return _JWS.encode(orjson.dumps(claims), Key.load(key, _ALGORITHM), _ALGORITHM, header)


def verify(key: ec.EllipticCurvePublicKey, token: str) -> Obj:
    """Verifies the signature of a token and returns its claims. Raises BadToken."""
    if token.count(".") != 2 or not token.isascii():
        raise BadToken("it is neither a known token nor a JWT")
    try:
        claims = orjson.loads(_JWS.decode(token, Key.load(key, _ALGORITHM), [_ALGORITHM]))
    except InvalidAlgorithmError:
        raise BadToken("it is not signed with ES256") from None
    except InvalidSignatureError:
        raise BadToken("its signature does not match this cluster's key") from None
    except InvalidTokenError, orjson.JSONDecodeError:
        claims = None
    if not isinstance(claims, dict):
        raise BadToken("it is not a well-formed JWT")
    return claims


def key_set(key: ec.EllipticCurvePublicKey) -> Obj:
    """Returns the public key as a JSON Web Key Set (RFC 7517), with which others can check tokens."""
    public = ECAlgorithm.to_jwk(key, as_dict=True)
    return {"keys": [{"use": "sig", "kid": key_id(key), "alg": _ALGORITHM, **public}]}


def looks_like(token: str) -> bool:
    """Whether a bearer token looks like a JSON Web Token."""
    return token.count(".") == 2 and token.startswith("ey")
