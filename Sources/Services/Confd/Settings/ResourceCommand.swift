import CommandLine
import ConfdTemplates
import Glibc

/// A check_cmd or a reload_cmd.
enum ResourceCommand: Hashable, Sendable {
    /// For the shell.
    case line(String)
    /// A program and its arguments.
    case words([String])

    private static let shell = "/bin/sh"

    private var texts: [String] {
        switch self {
        case .line(let text): [text]
        case .words(let words): words
        }
    }

    /// It has `{{.src}}` or `{{.dest}}`.
    var namesFile: Bool {
        texts.contains { text in ["{{.src}}", "{{.dest}}"].contains { text.replacing(" ", with: "").contains($0) } }
    }

    /// Each of its texts is a template, which has these fields and no keys.
    func expanded(_ fields: [String: String], name: String) throws(ConfdError) -> ResourceCommand {
        var results: [String] = []
        for text in texts {
            do throws(TemplateFailure) { results.append(try TemplateRenderer.command(text, name: name, fields: fields)) } catch {
                throw ConfdError(error)
            }
        }
        return if case .line = self { .line(results[0]) } else { .words(results) }
    }

    /// What is to be executed.
    func arguments() throws(ConfdError) -> [String] {
        guard case .line(let text) = self else { return texts }
        guard unsafe access(Self.shell, X_OK) != 0 else { return [Self.shell, "-c", text] }
        guard let words = Self.simpleWords(text), let program = words.first, !program.contains("=") else {
            throw ConfdError("the command needs a shell, and there is no \(Self.shell); write it as a list, such as [\"program\", \"argument\"]")
        }
        return words
    }

    /// The words of a line that has only quotes and backslashes; nil if a shell would do more with it than that.
    private static func simpleWords(_ line: String) -> [String]? {
        var (words, word, quote) = ([String](), String?.none, Unicode.Scalar?.none)
        var rest = line.withoutOuterWhitespace.unicodeScalars[...]
        while let next = rest.popFirst() {
            switch (next, quote) {
            case (quote, _): quote = nil
            case (_, "'"): word = (word ?? "") + String(next)
            case ("$", _), ("`", _): return nil
            case ("\\", _):
                guard let escaped = rest.popFirst() else { return nil }
                let staysAsItIs = quote != nil && !"$`\"\\".unicodeScalars.contains(escaped)
                if escaped != "\n" { word = (word ?? "") + (staysAsItIs ? "\\" : "") + String(escaped) }
            case ("'", nil), ("\"", nil): (quote, word) = (next, word ?? "")
            case (" ", nil), ("\t", nil):
                if let word { words.append(word) }
                word = nil
            case (_, nil) where "|&;<>()*?[\n".unicodeScalars.contains(next) || (word == nil && (next == "#" || next == "~")): return nil
            default: word = (word ?? "") + String(next)
            }
        }
        return quote == nil ? words + (word.map { [$0] } ?? []) : nil
    }
}
