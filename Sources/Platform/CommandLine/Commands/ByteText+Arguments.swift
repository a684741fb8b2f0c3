import Glibc
import TextFormats

extension ByteText {
    /// The last arguments of this process as they were given. The standard library has put U+FFFD in place of bytes that are no UTF-8.
    static func exact(_ arguments: [String]) -> [String] {
        let all = Swift.CommandLine.arguments
        guard all.suffix(arguments.count).elementsEqual(arguments) else { return arguments }
        return (all.count - arguments.count..<all.count).map { index in
            guard let start = unsafe Swift.CommandLine.unsafeArgv[index] else { return all[index] }
            return text(unsafe Array(UnsafeRawBufferPointer(start: start, count: strlen(start))))
        }
    }
}
