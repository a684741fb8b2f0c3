import EtcdSystem
import Glibc

/// Masks the passwords that the process list shows in this process's arguments and variables.
///
/// The kernel reads both from the memory in which the process got them. The program keeps working with copies.
package enum VisiblePasswords {
    private typealias List = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>

    /// Call this in `main`, before a second thread is started.
    package static func mask() {
        let arguments: [String] = Swift.CommandLine.arguments
        unsafe show(PasswordMask.apply(toArguments: arguments), for: arguments, in: Swift.CommandLine.unsafeArgv)
        var lines: [String] = []
        while let entry = unsafe environ[lines.count] { lines.append(unsafe String(cString: entry)) }
        unsafe show(lines.map(PasswordMask.apply(toVariable:)), for: lines, in: environ)
    }

    private static func show(_ masked: [String], for given: [String], in list: List) {
        guard masked != given else { return }
        // The words lie end to end, unless the C library has replaced one. They move up, so that no gap is taken for an empty word.
        var (next, end): (UnsafeMutablePointer<CChar>?, UnsafeMutablePointer<CChar>?) = (nil, nil)
        for (position, shown) in masked.enumerated() {
            guard let start = unsafe list[position], let copy = unsafe strdup(start) else { continue }
            let count: Int = unsafe strlen(copy)
            let target: UnsafeMutablePointer<CChar> = unsafe start == end ? next ?? start : start
            unsafe list[position] = copy
            unsafe memset(start, 0, count)
            // A short password leaves no room for the whole mask.
            let text: String = shown.utf8.count > count ? shown.replacing(PasswordMask.text, with: "x") : shown
            let length: Int = shown == given[position] ? count : min(text.utf8.count, count)
            if shown == given[position] { unsafe memcpy(target, copy, length) } else { unsafe memcpy(target, text, length) }
            unsafe (next, end) = (target + length + 1, start + count + 1)
        }
    }
}
