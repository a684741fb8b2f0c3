#!/usr/bin/env python3
"""Makes Tests/Platform/ServiceTests/TokenFixtures.swift: new keys in all their forms, and tokens that PyJWT has signed with them.

Needs the Python packages `pyjwt` and `cryptography`.
"""

import datetime
import pathlib

import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.x509.oid import NameOID

FILE = pathlib.Path(__file__).resolve().parent.parent / "Core/AuthTests" / "TokenFixtures.swift"
CLAIMS = {"username": "alice", "revision": 7, "exp": 2_000_000_000}

PEM, PKCS8 = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
TRADITIONAL, PLAIN = serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()


def private(key, form=PKCS8, protection=PLAIN):
    return key.private_bytes(PEM, form, protection).decode()


def public(key, form=serialization.PublicFormat.SubjectPublicKeyInfo):
    return key.public_key().public_bytes(PEM, form).decode()


def certificate(key):
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "tokens")])
    begin = datetime.datetime(2026, 1, 1)
    made = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key()).serial_number(1)
    made = made.not_valid_before(begin).not_valid_after(begin + datetime.timedelta(days=36500))
    return made.sign(key, hashes.SHA256()).public_bytes(PEM).decode()


def swift(name, text):
    body = text.rstrip("\n").replace("\n", "\n        ")
    return f'    static let {name} = """\n        {body}\n        """\n'


def main():
    keys = {"rsa": rsa.generate_private_key(65537, 2048), "p256": ec.generate_private_key(ec.SECP256R1()),
            "p384": ec.generate_private_key(ec.SECP384R1()), "p521": ec.generate_private_key(ec.SECP521R1()),
            "ed25519": ed25519.Ed25519PrivateKey.generate()}
    secret = "a secret of the test that is at least as long as the longest digest, which has 64 bytes"
    lines = [f'    static let secret = "{secret}"\n']
    for name, key in keys.items():
        lines += [swift(name + "Private", private(key)), swift(name + "Public", public(key))]
    lines += [
        swift("rsaTraditional", private(keys["rsa"], TRADITIONAL)),
        swift("rsaPublicTraditional", public(keys["rsa"], serialization.PublicFormat.PKCS1)),
        swift("rsaCertificate", certificate(keys["rsa"])),
        swift("rsaEncrypted", private(keys["rsa"], PKCS8, serialization.BestAvailableEncryption(b"secret"))),
        swift("p256Traditional", "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
              + private(keys["p256"], TRADITIONAL)),
    ]
    methods = {f"{kind}{bits}": keys["rsa"] for kind in ("RS", "PS") for bits in (256, 384, 512)}
    methods |= {"ES256": keys["p256"], "ES384": keys["p384"], "ES512": keys["p521"], "EdDSA": keys["ed25519"]}
    methods |= {f"HS{bits}": secret for bits in (256, 384, 512)}
    lines.append("    /// By method; of alice, with revision 7, until 2,000,000,000 seconds after 1970.\n    static let tokens = [\n")
    lines += [f'        "{method}":\n            "{jwt.encode(CLAIMS, key, method)}",\n' for method, key in methods.items()]
    lines.append("    ]\n")
    FILE.write_text("/// Keys for tests alone, and tokens that another program has signed with them. Made by Tests/Fixtures/make_tokens.py.\n"
                    "enum TokenFixtures {\n" + "".join(lines) + "}\n")


main()
