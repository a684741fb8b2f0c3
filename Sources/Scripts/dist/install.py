"""`make install`: copies the built suite to $DESTDIR$PREFIX. It makes no user, changes nothing in /etc, and starts nothing."""

import os
import pathlib
import re
import sys

import prefix
from checkout import NAME, built_version


def main() -> None:
    text = os.environ.get("PREFIX") or "/usr/local"
    # It becomes part of a command in the unit, where spaces, quotes, % and $ have meanings.
    if not re.fullmatch(r"/[\w./+@:-]*", text):
        sys.exit(f'PREFIX is "{text}": write an absolute path of letters, digits and ./_+@:-, such as /usr/local')
    folder = pathlib.Path(os.environ.get("DESTDIR", "") + text).expanduser()
    version = built_version()
    os.umask(0o022)
    try:
        prefix.add_programs(folder / "bin", symbolic=True)
        prefix.add_service(folder, pathlib.PurePath(text))
        prefix.add_help(folder, version)
        prefix.add_documents(folder / "share/doc" / NAME)
    except OSError as error:
        sys.exit(f"can't install into {folder}: {error}. Run it as root, or choose another PREFIX or DESTDIR")
    print(f"install: {NAME} {version} is in {folder}")


if __name__ == "__main__":
    main()
