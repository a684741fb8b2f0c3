import CEtcdSystem

/// What `ps` and /proc show as this process's arguments and environment. Those that the process itself sees stay as they are.
///
/// One thread at a time may use it.
@safe
package struct ProcessListing: @unchecked Sendable {
    /// Never freed, since the kernel reads it as long as the process lives. Only `show` writes it, which is why the type can be `Sendable`.
    private let area: UnsafeMutableRawBufferPointer
    private let argumentBytes: Int

    /// To be made once, before a second thread is started. Each of the two lists may grow by `spareBytes` later.
    package init(arguments: [String], environment: [String], spareBytes: Int) throws(SystemError) {
        argumentBytes = Self.bytes(arguments).count + spareBytes
        unsafe area = .allocate(byteCount: argumentBytes + Self.bytes(environment).count + spareBytes, alignment: 1)
        _ = show(arguments: arguments, environment: environment)
        // The second field is the program's name, in parentheses. It may have any characters.
        let later = ((try? Files.readStream("/proc/self/stat")) ?? []).split(separator: UInt8(ascii: ")")).last ?? []
        let fields: [UInt64] = [0, 0, 0] + later.split(separator: UInt8(ascii: " ")).map { UInt64(String(decoding: $0, as: UTF8.self)) ?? 0 }
        guard fields.count > 47 else { throw SystemError("read", "/proc/self/stat", code: ENOENT) }
        guard unsafe csystem_move_listing(fields, area.baseAddress, UInt64(argumentBytes), UInt64(area.count)) == 0 else { throw .last("prctl") }
    }

    /// False if they do not fit; nothing changes then.
    package mutating func show(arguments: [String], environment: [String]) -> Bool {
        let (first, second) = (Self.bytes(arguments), Self.bytes(environment))
        let (gap, rest) = (argumentBytes - first.count, (unsafe area.count) - argumentBytes - second.count)
        guard gap >= 0, rest >= 0 else { return false }
        let all = first + [UInt8](repeating: 0, count: gap) + second + [UInt8](repeating: 0, count: rest)
        unsafe area.copyBytes(from: all)
        return true
    }

    private static func bytes(_ words: [String]) -> [UInt8] { words.flatMap { Array($0.utf8) + [0] } }
}
