import CommandLine
import EtcdClientCore
import TextFormats

/// Parses a comparison of `etcdctl txn`.
package enum ComparisonText {
    /// target("key") op "value"; targets are val(ue), ver(sion), c(reate), m(od) and lease.
    package static func parse(_ line: String) throws(ExitError) -> Comparison {
        let bytes = ByteText.bytes(line)
        guard let paren = bytes.firstIndex(of: UInt8(ascii: "(")) else { throw .input("malformed comparison: \(line)") }
        let target = String(decoding: bytes[..<paren].drop(while: Words.isBlank), as: UTF8.self)
        var rest = bytes[(paren + 1)...]
        var (key, relation) = ([UInt8](), "")
        var value: [UInt8]?
        if let (text, after) = Words.quoted(rest.drop(while: Words.isBlank)) {
            (key, rest) = (text, after)
            if rest.first == UInt8(ascii: ")") {
                rest = rest.dropFirst().drop(while: Words.isBlank)
                let word = rest.prefix { !Words.isBlank($0) }
                relation = String(decoding: word, as: UTF8.self)
                if let (text, after) = Words.quoted(rest.dropFirst(word.count).drop(while: Words.isBlank)) {
                    (value, rest) = (text, after.drop(while: Words.isBlank))
                }
            }
        }
        guard let value else { throw .input("malformed comparison: \(line); got \(target)(\(GoText.quote(key))) \(relation) \"\"") }
        guard rest.isEmpty || rest.first == UInt8(ascii: "#") else {
            throw .input(
                "malformed comparison: \(line); \(GoText.quote(Array(rest))) follows the value. Each comparison has a line of its own, "
                    + #"and a quote inside a value is written as \""#)
        }
        return Comparison(.key(key), try self.relation(relation, line), try operand(target, value, line))
    }

    private static func relation(_ text: String, _ line: String) throws(ExitError) -> Comparison.Relation {
        switch text {
        case "=": .equal
        case "!=": .notEqual
        case ">": .greater
        case "<": .less
        default: throw .input("malformed comparison: \(line) (unknown operator \(text); use =, !=, > or <)")
        }
    }

    private static func operand(_ target: String, _ value: [UInt8], _ line: String) throws(ExitError) -> Comparison.Operand {
        func number() throws(ExitError) -> Int64 {
            let text = String(decoding: value, as: UTF8.self)
            do throws(GoTextError) { return target == "lease" ? try HexIdentifiers.lease(text) : try GoText.int(text, radix: 10) } catch {
                throw .input("invalid txn compare request: \(line)")
            }
        }
        switch target {
        case "ver", "version": return .version(try number())
        case "c", "create": return .createRevision(try number())
        case "m", "mod": return .modRevision(try number())
        case "val", "value": return .value(value)
        case "lease": return .lease(try number())
        default: throw .input("malformed comparison: \(line) (unknown target \(target))")
        }
    }
}
