import CEtcdSystem
import EtcdSystem
import Glibc

/// Copies of this process's open descriptors of one file, as a child process has them until it executes its program.
package final class DescriptorCopies {
    package let copies: [Int32]

    package init(of path: String) throws {
        copies = try Files.list("/proc/self/fd").compactMap(Int32.init).compactMap { descriptor in
            var target = [CChar](repeating: 0, count: 4096)
            let count = unsafe readlink("/proc/self/fd/\(descriptor)", &target, target.count - 1)
            guard count > 0, String(decoding: target[..<count].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self) == path else { return nil }
            return dup(descriptor)
        }
    }

    deinit { for copy in copies { close(copy) } }
}
