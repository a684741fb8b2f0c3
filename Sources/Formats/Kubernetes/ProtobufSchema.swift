/// The names and types of the fields of Kubernetes' messages. A table is one text, which is parsed when the first object is decoded.
///
/// A message is its name, `API_VERSION.NAME`, and a word `NUMBER:NAME:TYPE` for each field. A field without a name is a struct whose fields count
/// as those of the message. After the name, `?` says that an empty value is left out, and `!` that a missing one is null. Before the type, `[]` makes
/// a list and `{}` a map. A type is a case of `Scalar` or a message, whose name begins with the dot if it is of the same version.
struct ProtobufSchema: Sendable {
    typealias Message = [UInt32: Field]

    enum Scalar: String {
        case string, bytes, int, bool, time, microtime, quantity, intorstring
        /// A RawExtension or FieldsV1: a message with a document in it.
        case json
        /// A message that only wraps a list of strings.
        case strings
        case omitted
    }

    indirect enum FieldType: Sendable {
        case scalar(Scalar)
        case message(String)
        case list(FieldType)
        case map(FieldType)
    }

    struct Field: Sendable {
        let name: String
        let type: FieldType
        var omitsEmpty = false
        var isNullIfMissing = false
    }

    static let named = ProtobufSchema("\(kubernetesFieldTable)")

    /// Names only the metadata and a Secret. Scripts read this form, so it never changes.
    static let numbered = ProtobufSchema(
        """
        meta.ObjectMeta 1:name?:string 2:generateName?:string 3:namespace?:string 4:selfLink?:string 5:uid?:string 6:resourceVersion?:string
            7:generation?:int 8:creationTimestamp?:time 9:deletionTimestamp?:time 10:deletionGracePeriodSeconds?:int 11:labels?:{}string
            12:annotations?:{}string 13:ownerReferences?:[].Owner 14:finalizers?:[]string 15:clusterName?:string 17:managedFields?:[].Manager
        meta.Owner 1:kind?:string 3:name?:string 4:uid?:string 5:apiVersion?:string 6:controller?:bool 7:blockOwnerDeletion?:bool
        meta.Manager 1:manager?:string 2:operation?:string 3:apiVersion?:string 4:time?:time 6:fieldsType:omitted 7:fieldsV1:omitted
            8:subresource?:string
        v1.Secret 1:metadata?:meta.ObjectMeta 2:data?:{}string 3:type?:string 4:stringData?:{}string 5:immutable?:bool
        """)

    private var messages: [String: Message] = [:]

    subscript(name: String) -> Message { messages[name] ?? [:] }

    /// An object of an unknown kind begins with its metadata too.
    func object(apiVersion: String, kind: String) -> Message {
        messages[kind == "Secret" ? "v1.Secret" : "\(apiVersion).\(kind)"]
            ?? [1: Field(name: "metadata", type: .message("meta.ObjectMeta"), omitsEmpty: true)]
    }

    private init(_ table: String) {
        var (message, version) = ("", "")
        for word in Array(table.utf8).split(whereSeparator: { $0 <= 0x20 }) {
            let parts = word.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
            guard parts.count == 3, let number = UInt32(Self.text(parts[0])) else {
                (message, version) = (Self.text(word), Self.text(word[..<(word.lastIndex(of: UInt8(ascii: ".")) ?? word.endIndex)]))
                continue
            }
            let (omitsEmpty, isNull) = (parts[1].last == UInt8(ascii: "?"), parts[1].last == UInt8(ascii: "!"))
            messages[message, default: [:]][number] = Field(
                name: Self.text(parts[1].dropLast(omitsEmpty || isNull ? 1 : 0)), type: Self.type(parts[2], in: version), omitsEmpty: omitsEmpty,
                isNullIfMissing: isNull)
        }
    }

    private static func type(_ word: ArraySlice<UInt8>, in version: String) -> FieldType {
        switch word.first {
        case UInt8(ascii: "["): .list(type(word.dropFirst(2), in: version))
        case UInt8(ascii: "{"): .map(type(word.dropFirst(2), in: version))
        case UInt8(ascii: "."): .message(version + text(word))
        default: Scalar(rawValue: text(word)).map { .scalar($0) } ?? .message(text(word))
        }
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
}
