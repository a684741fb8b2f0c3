import Kubernetes
import TextFormats

/// A key's value as the user may see it. Every value that `inspect`, `diff` and `log` print passes here, so that this type alone keeps the
/// content of Kubernetes' Secrets back.
package struct ShownValue {
    private let bytes: [UInt8]
    private let object: KubernetesValue?
    private let showsSecrets: Bool
    let isHidden: Bool

    private static let shortBytesMax = 80

    init(key: [UInt8], value: [UInt8], showsSecrets: Bool) {
        (bytes, object, self.showsSecrets) = (value, KubernetesValue(key: key, value: value), showsSecrets)
        isHidden = !showsSecrets && object?.isSecret == true
    }

    /// All of it, on as many lines as it takes.
    package var text: String {
        guard let object, isHidden || object.encoding != "unknown" else { return ReportCell.lines(bytes) }
        let text = object.text(showsSecrets: showsSecrets)
        return text.utf8.last == UInt8(ascii: "\n") ? String(text.dropLast()) : text
    }

    /// A few words for people, or the Secret that they have asked for; all bytes for programs.
    func cell(_ format: ReportFormat) -> ReportCell {
        guard format == .simple || format == .table else { return isHidden ? .none : .bytes(bytes) }
        var size: String { ReportCell.size(bytes.count).text }
        if let object {
            if object.isSecret, showsSecrets {
                // This form has the data of a Secret as text.
                return .json(object.kind == "Secret" ? object.numberedJSON(showsSecrets: true) : object.json(showsSecrets: true))
            }
            let name = [object.namespace, object.name].compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: "/")
            let words = [object.kind ?? object.encoding, name].filter { !$0.isEmpty }.map { ReportCell.name($0).text }
            return .text("(\(words.joined(separator: " ")), \(size))")
        }
        return bytes.count > Self.shortBytesMax ? .text("\(GoText.quote(Array(bytes.prefix(Self.shortBytesMax))))... (\(size))") : .bytes(bytes)
    }

    /// The names of `cells`.
    static func columns(_ format: ReportFormat) -> [String] { format == .simple || format == .table ? ["value"] : ["value", "kubernetes", "object"] }

    /// Programs get the decoded object besides, with numbers and with names.
    func cells(_ format: ReportFormat) -> [ReportCell] {
        guard format == .json || format == .fields else { return [cell(format)] }
        guard let object else { return [cell(format), .none, .none] }
        return [cell(format), .json(object.numberedJSON(showsSecrets: showsSecrets)), .json(object.json(showsSecrets: showsSecrets))]
    }

    /// Empty unless both are objects of Kubernetes.
    func differences(to other: ShownValue) -> [FieldDifference] {
        guard let object, let second = other.object, bytes != other.bytes else { return [] }
        return object.differences(to: second, showsSecrets: showsSecrets)
    }

    /// One side of a difference, for people.
    static func short(json: [UInt8]?) -> ReportCell {
        guard let json else { return .text("(none)") }
        let text = ReportCell.lines(json).unicodeScalars
        return .text(text.count > shortBytesMax ? String(text.prefix(shortBytesMax)) + "..." : String(text))
    }

    package func fields(_ format: ReportFormat) -> ReportCell.Fields { zip(Self.columns(format), cells(format)).map { ($0, $1) } }
}
