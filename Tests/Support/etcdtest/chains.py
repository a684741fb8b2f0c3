"""Chains of certificates, good and bad, made by `openssl` and `cfssl`.

A chain begins as a root, one intermediate authority and a leaf that everybody accepts. Each trait changes one thing about it.
"""

import dataclasses
import functools
import itertools
import json
import pathlib
import random
import subprocess
from collections.abc import Callable
from typing import Any

KEYS = {
    "P-256": "EC -pkeyopt ec_paramgen_curve:P-256", "P-384": "EC -pkeyopt ec_paramgen_curve:P-384", "P-521": "EC -pkeyopt ec_paramgen_curve:P-521",
    "secp256k1": "EC -pkeyopt ec_paramgen_curve:secp256k1", "Ed25519": "ED25519", "Ed448": "ED448",
    "explicit": "EC -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:explicit",
    "RSA": "RSA -pkeyopt rsa_keygen_bits:1024", "RSA-PSS": "RSA-PSS -pkeyopt rsa_keygen_bits:1024",
}
AUTHORITY = {"basicConstraints": "critical,CA:TRUE", "keyUsage": "critical,keyCertSign,cRLSign"}
LEAF = {"keyUsage": "digitalSignature", "extendedKeyUsage": "serverAuth,clientAuth", "subjectAltName": "IP:127.0.0.1,DNS:localhost"}


def run(*command: object, stdin: str = "", cwd: pathlib.Path | None = None) -> str:
    done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True, cwd=cwd, check=False)
    assert done.returncode == 0, (command, done.stderr)
    return done.stdout


@dataclasses.dataclass
class Draft:
    """A certificate to be made. An extension with the value None is left out; without any it is of version 1."""

    name: str
    extensions: dict[str, str | None]
    kind: str = "P-256"
    # Drafts with the same kind and holder have the same key.
    holder: str = ""
    days: int = 30
    signing: str = ""

    def changed(self, **changes: Any) -> "Draft":
        """Names that are no fields are extensions."""
        fields = {name: changes.pop(name) for name in list(changes) if name in self.__dataclass_fields__}
        return dataclasses.replace(self, **{"extensions": self.extensions | changes, **fields})


@dataclasses.dataclass
class Plan:
    root: Draft
    middle: list[Draft]
    leaf: Draft
    # What is in the trusted file: "leaf", "middle", or changes with which the root is made once more.
    trusted: list[str | dict[str, Any]] = dataclasses.field(default_factory=lambda: [{}])
    # What is sent after the leaf, from the intermediates (the lowest first) and the root.
    send: Callable[[list[str], str], list[str]] = lambda middle, _: middle
    host: str = "127.0.0.1"


@dataclasses.dataclass(frozen=True)
class Chain:
    label: str
    trusted: pathlib.Path
    certificate: pathlib.Path
    key: pathlib.Path
    host: str = "127.0.0.1"


Change = Callable[[Plan], None]


def leaf(**changes: Any) -> Change:
    return lambda plan: setattr(plan, "leaf", plan.leaf.changed(**changes))


def middle(**changes: Any) -> Change:
    """Changes the highest intermediate."""
    return lambda plan: setattr(plan, "middle", [one.changed(**changes) for one in plan.middle[:1]] + plan.middle[1:])


def root(**changes: Any) -> Change:
    return lambda plan: setattr(plan, "root", plan.root.changed(**changes))


def setting(**fields: Any) -> Change:
    return lambda plan: vars(plan).update(fields)


def longer(plan: Plan) -> None:
    name = f"middle{len(plan.middle)}"
    plan.middle = [*plan.middle, Draft(name, AUTHORITY, holder=name)]


DIRECT = setting(middle=[])
NO_IDS = {"subjectKeyIdentifier": "none", "authorityKeyIdentifier": "none"}
PSS = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:"
REQUIRED = middle(policyConstraints="critical,requireExplicitPolicy:0", certificatePolicies="1.2.3.4")

# By name: the changes.
ACCEPTED: dict[str, list[Change]] = {
    "nothing special": [],
    "no intermediate": [DIRECT],
    "three intermediates, sent in reverse": [longer, longer, setting(send=lambda middle, _: middle[::-1])],
    "the root and duplicates are sent too": [setting(send=lambda middle, root: [root, *middle, *middle])],
    "a leaf only for encipherment": [leaf(kind="RSA", keyUsage="critical,keyEncipherment,dataEncipherment")],
    "a leaf only for signing lists": [leaf(kind="RSA", keyUsage="cRLSign")],
    "a leaf without usages": [leaf(keyUsage=None, extendedKeyUsage=None)],
    "a leaf for any purpose": [leaf(extendedKeyUsage="anyExtendedKeyUsage")],
    "a leaf with a Netscape type for mail": [leaf(nsCertType="email")],
    "a leaf that is an authority": [leaf(basicConstraints="CA:TRUE")],
    "a leaf with a path length": [leaf(kind="RSA", basicConstraints="CA:FALSE,pathlen:0")],
    "a leaf with the subject of its authority": [DIRECT, leaf(name="root", **NO_IDS)],
    "one subject for all": [middle(name="root", **NO_IDS), leaf(name="root", **NO_IDS)],
    "a leaf with the subject and key of its authority": [DIRECT, leaf(name="root", holder="root")],
    "no key ids": [root(**NO_IDS), middle(**NO_IDS), leaf(**NO_IDS)],
    "a root with another key id": [setting(trusted=[{"subjectKeyIdentifier": "01:02:03"}])],
    "a root signed anew, whose old serial number is named": [DIRECT, leaf(authorityKeyIdentifier="issuer:always"), setting(trusted=[{"days": 60}])],
    "an expired root before its successor": [setting(trusted=[{"days": -1}, {"days": 60}])],
    "an expired root after its successor": [setting(trusted=[{"days": 60}, {"days": -1}])],
    "a root of the same name before the right one": [middle(**NO_IDS), setting(trusted=[{"holder": "other"}, {}])],
    "a root of the same name after the right one": [middle(**NO_IDS), setting(trusted=[{}, {"holder": "other"}])],
    "a root with the wrong purpose before the right one": [setting(trusted=[{"extendedKeyUsage": "codeSigning"}, {}])],
    "only the intermediate is trusted": [setting(trusted=["middle"])],
    "only the leaf is trusted": [setting(trusted=["leaf"])],
    "a trusted intermediate below an expired root": [root(days=-1), setting(trusted=[{}, "middle"])],
    "a root of version 1": [root(extensions={})],
    "authorities without key usage": [root(keyUsage=None), middle(keyUsage=None)],
    "an intermediate for any purpose": [middle(extendedKeyUsage="anyExtendedKeyUsage")],
    "path lengths that are just enough": [root(basicConstraints="CA:TRUE,pathlen:1"), middle(basicConstraints="CA:TRUE,pathlen:0")],
    "an unknown extension": [leaf(**{"1.2.3.4": "DER:0500"})],
    "a root that signed itself with SHA-1, and is sent": [setting(trusted=[{"signing": "-sha1"}], send=lambda middle, root: [*middle, root])],
    "RSA with PSS": [middle(kind="RSA"), leaf(signing=PSS + "digest")],
    "RSA with SHA-512": [middle(kind="RSA"), leaf(signing="-sha512")],
    "larger curves": [root(kind="P-521"), leaf(kind="P-384")],
    "Ed25519": [root(kind="Ed25519"), leaf(kind="Ed25519")],
    "names within the constraints": [root(nameConstraints="critical,permitted;DNS:LOCALHOST,permitted;IP:127.0.0.0/255.0.0.0")],
    "a common name outside the constraints": [middle(nameConstraints="permitted;DNS:a.test"), leaf(name="b.test", subjectAltName="IP:127.0.0.1")],
    "mail and URI below the constraints": [
        middle(nameConstraints="permitted;email:a.test,permitted;URI:a.test"),
        leaf(subjectAltName="IP:127.0.0.1,email:m@b.a.test,URI:spiffe://u@b.a.test:1/m")],
    "a URI without a host under other constraints": [middle(nameConstraints="excluded;DNS:a.test"), leaf(subjectAltName="IP:127.0.0.1,URI:urn:m")],
    "a constraint of an unknown kind": [middle(nameConstraints="permitted;RID:1.2.3")],
    "a required policy": [REQUIRED, leaf(certificatePolicies="critical,1.2.3.4")],
    "a required policy that is mapped": [REQUIRED, middle(policyMappings="1.2.3.4:1.2.3.5"), leaf(certificatePolicies="1.2.3.5")],
    "a required policy, and any policy": [REQUIRED, leaf(certificatePolicies="2.5.29.32.0")],
    "a host in capitals": [leaf(subjectAltName="DNS:LocalHost"), setting(host="localhost")],
    "an IPv4 address written as IPv6": [leaf(subjectAltName="IP:::ffff:127.0.0.1")],
}
REFUSED: dict[str, list[Change]] = {
    "another root": [setting(trusted=[{"name": "other", "holder": "other"}])],
    "another root, while the right one is sent": [setting(trusted=[{"holder": "other"}], send=lambda middle, root: [*middle, root])],
    "a root whose name differs in case": [setting(trusted=[{"name": "ROOT"}])],
    "the intermediate is not sent": [setting(send=lambda *_: [])],
    "an expired leaf": [leaf(days=-1)],
    "an expired leaf that is trusted": [leaf(days=-1), setting(trusted=["leaf"])],
    "an expired intermediate": [middle(days=-1)],
    "an expired root": [root(days=-1)],
    "an intermediate that is no authority": [middle(basicConstraints="CA:FALSE")],
    "an intermediate without basic constraints": [middle(basicConstraints=None)],
    "an intermediate of version 1": [middle(extensions={})],
    "a root that is no authority": [root(basicConstraints="CA:FALSE")],
    "a root without basic constraints": [root(basicConstraints=None)],
    "a root that may not sign certificates": [root(keyUsage="digitalSignature")],
    "an intermediate that may not sign certificates": [middle(keyUsage="cRLSign")],
    "a leaf for another purpose": [leaf(extendedKeyUsage="codeSigning,msSGC,nsSGC")],
    "an intermediate for another purpose": [middle(extendedKeyUsage="1.2.3.4"), leaf(extendedKeyUsage="anyExtendedKeyUsage")],
    "a root for another purpose": [root(extendedKeyUsage="emailProtection")],
    "a path too long for the root": [root(basicConstraints="CA:TRUE,pathlen:0")],
    "a path too long, with one subject": [root(basicConstraints="CA:TRUE,pathlen:0"), middle(name="root")],
    "a path too long for the intermediate": [longer, middle(basicConstraints="CA:TRUE,pathlen:0")],
    "an unknown critical extension in the leaf": [leaf(**{"1.2.3.4": "critical,DER:0500"})],
    "an unknown critical extension in the root": [root(**{"1.2.3.4": "critical,DER:0500"})],
    "a critical Netscape type": [leaf(nsCertType="critical,client,server")],
    "a critical key id": [leaf(subjectKeyIdentifier="critical,hash")],
    "a damaged extension": [leaf(certificatePolicies="DER:0101")],
    "a leaf signed with SHA-1": [leaf(signing="-sha1")],
    "a leaf signed with SHA-224": [leaf(signing="-sha224")],
    "an intermediate signed with MD5": [root(kind="RSA"), middle(signing="-md5")],
    "PSS with a long salt": [middle(kind="RSA"), leaf(signing=PSS + "max")],
    "an intermediate on secp256k1": [middle(kind="secp256k1")],
    "an intermediate with explicit curve parameters": [middle(kind="explicit")],
    "an intermediate with Ed448": [middle(kind="Ed448")],
    "an intermediate with a key for PSS alone": [middle(kind="RSA-PSS")],
    "a name that is not permitted": [root(nameConstraints="permitted;DNS:host")],
    "a name that is not below the constraint": [middle(nameConstraints="permitted;DNS:.localhost")],
    "an address that is excluded": [middle(nameConstraints="excluded;IP:127.0.0.0/255.255.255.128")],
    "an address of the other family": [middle(nameConstraints="permitted;IP:::/::")],
    "a mailbox that is not permitted": [middle(nameConstraints="permitted;email:m@a.test"), leaf(subjectAltName="IP:127.0.0.1,email:n@a.test")],
    "a URI without a host under constraints": [middle(nameConstraints="excluded;URI:a.test"), leaf(subjectAltName="IP:127.0.0.1,URI:urn:m")],
    "a name of the intermediate that is excluded": [root(nameConstraints="excluded;DNS:a.test"), middle(subjectAltName="DNS:b.a.test")],
    "a critical constraint of an unknown kind": [middle(nameConstraints="critical,permitted;RID:1.2.3")],
    "a required policy is missing": [REQUIRED],
    "a required policy is another": [REQUIRED, leaf(certificatePolicies="1.2.3.5")],
    "any policy where that is inhibited": [REQUIRED, middle(inhibitAnyPolicy="0"), leaf(certificatePolicies="2.5.29.32.0")],
}
ONLY_FOR_CLIENTS: dict[str, list[Change]] = {
    "a leaf for clients": [leaf(extendedKeyUsage="clientAuth")],
    "an intermediate for clients": [middle(extendedKeyUsage="clientAuth")],
    "a leaf of version 1": [leaf(extensions={})],
    "the host as common name": [leaf(name="localhost", subjectAltName=None), setting(host="localhost")],
    "the address as a name": [leaf(subjectAltName="DNS:127.0.0.1")],
    "a star alone": [leaf(subjectAltName="DNS:*,DNS:local*,DNS:*.localhost"), setting(host="localhost")],
    "a name with a dot at its end": [leaf(subjectAltName="DNS:localhost."), setting(host="localhost")],
}
ONLY_FOR_SERVERS: dict[str, list[Change]] = {
    "a leaf for servers": [leaf(extendedKeyUsage="serverAuth")],
    "a root for servers": [root(extendedKeyUsage="serverAuth")],
}
# Go cannot parse such a certificate.
UNREADABLE = ("a critical key id", "a damaged extension", "an intermediate on secp256k1", "an intermediate with explicit curve parameters")
TRAITS = ACCEPTED | REFUSED | ONLY_FOR_CLIENTS | ONLY_FOR_SERVERS


class Workshop:
    """Makes chains in a directory. No two have an authority of the same name, so that one member can trust them all at once."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.numbers = itertools.count(0x100000)
        self.key = functools.cache(self._new_key)

    def file(self, text: str) -> pathlib.Path:
        path = self.directory / f"{next(self.numbers)}.pem"
        path.write_bytes(text.encode())
        return path

    def _new_key(self, kind: str, holder: str) -> pathlib.Path:
        return self.file(run("openssl", "genpkey", "-algorithm", *KEYS[kind].split()))

    def _sign(self, draft: Draft, unit: int, issuer: tuple[Draft, str] | None = None) -> str:
        key = self.key(draft.kind, draft.holder)
        signer = issuer[0] if issuer else draft
        command = ["openssl", "x509", "-new", "-subj", f"/OU={unit}/CN={draft.name}", "-days", draft.days, "-set_serial", next(self.numbers)]
        if issuer:
            command += ["-force_pubkey", self._public(key), "-CA", self.file(issuer[1]), "-CAkey", self.key(signer.kind, signer.holder)]
        else:
            command += ["-key", key]
        # Combined traits may ask for a way of signing that the key does not have.
        if signer.kind == "RSA" or not signer.kind.startswith("Ed") and draft.signing.startswith("-sha"):
            command += draft.signing.split()
        if lines := [f"{name}={value}\n" for name, value in draft.extensions.items() if value]:
            command += ["-extfile", self.file("".join(lines))]
        return run(*command)

    def _public(self, key: pathlib.Path) -> pathlib.Path:
        public = key.with_suffix(".public")
        if not public.exists():
            run("openssl", "pkey", "-in", key, "-pubout", "-out", public)
        return public

    def by_openssl(self, *traits: str, changes: tuple[Change, ...] = ()) -> Chain:
        plan = Plan(Draft("root", AUTHORITY, holder="root"), [Draft("middle", AUTHORITY, holder="middle")], Draft("leaf", LEAF, holder="leaf"))
        for change in [*(change for trait in traits for change in TRAITS[trait]), *changes]:
            change(plan)
        unit = next(self.numbers)
        made = [(plan.root, self._sign(plan.root, unit))]
        for draft in [*plan.middle, plan.leaf]:
            made.append((draft, self._sign(draft, unit, made[-1])))
        top, *between, bottom = [text for _, text in made]
        named = {"leaf": bottom, "middle": (between or [top])[0]}
        trusted = [named[one] if isinstance(one, str) else self._sign(plan.root.changed(**one), unit) if one else top for one in plan.trusted]
        sent = [bottom, *plan.send(between[::-1], top)]
        return Chain(" + ".join(traits), self.file("".join(trusted)), self.file("".join(sent)), self.key(plan.leaf.kind, plan.leaf.holder), plan.host)

    def by_cfssl(self, choices: random.Random) -> Chain:
        """With random keys, usages, hosts and dates; perhaps with the subject of the authority, or with an authority that is signed anew."""
        unit = [{"OU": str(next(self.numbers))}]
        request = {"CN": "root", "names": unit, "key": {"algo": "ecdsa", "size": choices.choice([256, 384])}}
        authority = json.loads(run("cfssl", "gencert", "-initca", "-", stdin=json.dumps(request)))
        files = ["-ca", self.file(authority["cert"]), "-ca-key", self.file(authority["key"])]
        usages = choices.sample(["signing", "key encipherment", "key agreement", "cert sign"], choices.randint(1, 2))
        usages += choices.choice([["server auth", "client auth"], ["server auth"], ["client auth"], ["any"], []])
        dates = choices.choice([{}, {}, {}, {"not_before": "2090-01-01T00:00:00Z", "not_after": "2091-01-01T00:00:00Z"}])
        profile = {"expiry": "720h", "usages": usages, **dates}
        request |= {"CN": choices.choice(["root", "leaf"]), "hosts": choices.choice([["127.0.0.1"], ["localhost", "127.0.0.1"], ["a.test"]])}
        settings = self.file(json.dumps({"signing": {"default": profile}}))
        made = json.loads(run("cfssl", "gencert", *files, "-config", settings, "-", stdin=json.dumps(request)))
        is_renewed = choices.random() < 0.4
        trusted = json.loads(run("cfssl", "gencert", "-renewca", *files))["cert"] if is_renewed else authority["cert"]
        return Chain(f"cfssl: {request}, {profile}, renewed: {is_renewed}", self.file(trusted), self.file(made["cert"]), self.file(made["key"]))
