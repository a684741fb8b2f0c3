"""The list of what is in the executable, as SPDX 2.3."""

import datetime
import hashlib
import json
import re
import uuid

from checkout import NAME, SUITE, Release
from libraries import Library


def document(release: Release, libraries: list[Library]) -> str:
    digest = hashlib.sha256(SUITE.read_bytes()).hexdigest()
    suite = _package(NAME, release.version) | {
        "primaryPackagePurpose": "APPLICATION",
        "sourceInfo": f"built from commit {release.commit}",
        "checksums": [{"algorithm": "SHA256", "checksumValue": digest}],
    }
    return json.dumps({
        "spdxVersion": "SPDX-2.3",
        # SPDX demands this one, for the list alone.
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"{NAME}-{release.version}-linux-{release.architecture}",
        "documentNamespace": uuid.uuid5(uuid.NAMESPACE_OID, f"{release.commit} {digest}").urn,
        "creationInfo": {
            "created": f"{datetime.datetime.fromtimestamp(release.epoch, datetime.UTC):%Y-%m-%dT%H:%M:%SZ}",
            "creators": [f"Tool: {NAME}-dist-{release.version}"],
        },
        "packages": [suite, *map(_library, libraries)],
        "relationships": [
            _relation("SPDXRef-DOCUMENT", "DESCRIBES", NAME),
            *(_relation(_identifier(NAME), "STATIC_LINK", library.name) for library in libraries),
        ],
    }, indent=2) + "\n"


def _identifier(name: str) -> str:
    return "SPDXRef-Package-" + re.sub(r"[^A-Za-z0-9.]", "-", name)


def _package(name: str, version: str) -> dict[str, object]:
    return {"SPDXID": _identifier(name), "name": name, "versionInfo": version, "downloadLocation": "NOASSERTION", "filesAnalyzed": False}


def _library(library: Library) -> dict[str, object]:
    return _package(library.name, library.version) | {
        "primaryPackagePurpose": "LIBRARY",
        "supplier": f"Organization: {library.supplier}",
        "licenseComments": "THIRD-PARTY-NOTICES has its licence and copyright.",
        "comment": "The linker took from " + ", ".join(sorted(path.name for path in library.files)),
        "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": library.purl}],
    }


def _relation(subject: str, kind: str, name: str) -> dict[str, str]:
    return {"spdxElementId": subject, "relationshipType": kind, "relatedSpdxElement": _identifier(name)}
