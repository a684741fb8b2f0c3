import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc
import TextFormats

/// To whom a file is to belong. A number overrides a name, and without both it is this process's user or group.
struct FileOwnership: Sendable {
    var uid: UInt32?
    var gid: UInt32?
    var owner: String?
    var group: String?
    var ignoresUnknownNames = false

    /// Reads the names anew each time: a user may have been added.
    func resolved() throws(ConfdError) -> (uid: UInt32, gid: UInt32) {
        (try id(uid, owner, in: "/etc/passwd", key: "uid") ?? geteuid(), try id(gid, group, in: "/etc/group", key: "gid") ?? getegid())
    }

    /// A static executable cannot use the system's name service.
    private func id(_ number: UInt32?, _ name: String?, in file: String, key: String) throws(ConfdError) -> UInt32? {
        guard number == nil, let name else { return number }
        for line in ((try? Files.read(file).array) ?? []).split(separator: UInt8(ascii: "\n")) {
            let fields = line.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
            if fields.count > 2, fields[0].elementsEqual(name.utf8), let id = UInt32(String(decoding: fields[2], as: UTF8.self)) { return id }
        }
        guard UInt32(name) == nil, !ignoresUnknownNames else { return UInt32(name) }
        throw ConfdError("\(file) has no \(GoText.quote(name)); add it, or give its number as \(key)")
    }
}
