import EtcdBase
import TextFormats

/// A value that the API server of Kubernetes has stored, or a manifest with a Secret. Decides its encoding, and whether it is a secret. Making one
/// reads only the kind and the name, unless it mentions a Secret; `json` and `text` decode the rest.
package struct KubernetesValue {
    private enum Encoding: String {
        case protobuf, json, cbor, encrypted
        /// A Secret in another form, such as YAML, or one that is too damaged to tell.
        case unknown
    }

    private static let encryptedPrefix = Array("k8s:enc:".utf8)
    private static let secretsFolder = Array("/secrets/".utf8)
    private static let versionName = Array("apiVersion".utf8)

    /// Printable text. Those of an encrypted or damaged value come from its key.
    package private(set) var apiVersion, kind, name, namespace: String?
    /// It is a Secret, or has one in it. So its bytes must not be shown unasked.
    package private(set) var isSecret = false
    /// Only the Secrets in it are masked.
    private var isHolder = false
    private let format: Encoding
    private let value: [UInt8]

    /// protobuf, json, cbor, encrypted, or unknown.
    package var encoding: String { format.rawValue }

    /// Nil if it is no value of Kubernetes.
    package init?(key: [UInt8], value stored: [UInt8]) {
        let value = stored.withoutByteOrderMark
        let (mentionsFolder, mentionsKind) = (key.has(Self.secretsFolder), SecretMask.mentionsKind(value))
        var isOtherSecret: Bool { (mentionsFolder && !value.isEmpty && KubernetesKey(key).isSecret) || (mentionsKind && SecretMask.hasSecret(value)) }
        guard let format = Self.encoding(of: value, mentionsKind: mentionsKind) ?? (isOtherSecret ? .unknown : nil) else { return nil }
        (self.format, self.value) = (format, value)
        let head = ValueTree.object(members(nil))
        (apiVersion, kind) = (head["apiVersion"]?.label, format == .unknown ? "Secret" : head["kind"]?.label)
        (name, namespace) = (head["metadata"]?["name"]?.label, head["metadata"]?["namespace"]?.label)
        let isTyped = apiVersion != nil && kind != nil
        isSecret = kind == "Secret" || (mentionsFolder && (KubernetesKey(key).mayBeSecret || (!isTyped && format != .encrypted)))
        if mentionsKind, !isSecret {
            let whole = ValueTree.object(members(.named))
            isSecret = SecretMask.apply(inside: whole) != whole
            // If damage has taken the kind, the fields before it may be those of the Secret.
            isHolder = isSecret && (kind != nil || whole["undecoded"] == nil)
        }
        // Other programs store JSON and CBOR too, and their keys tell nothing.
        let isOurs = isTyped || mentionsFolder || format == .protobuf || format == .encrypted
        guard isOurs || isSecret else { return nil }
        if isOurs, name == nil {
            let path = KubernetesKey(key)
            kind = kind ?? path.kind
            if head["metadata"] == nil { (name, namespace) = (path.name, path.namespace) }
        }
    }

    /// As `kubectl get -o json --show-managed-fields`, in one line without its end. Bytes in the place of text are `{"base64":"…"}`.
    package func json(showsSecrets: Bool) -> [UInt8] { tree(.named, showsSecrets: showsSecrets).sorted().json }

    /// As it is stored, with names only for the metadata and for a Secret, whose data is not in base64 if it is stored in protobuf.
    package func numberedJSON(showsSecrets: Bool) -> [UInt8] { tree(.numbered, showsSecrets: showsSecrets).json }

    /// As `kubectl get -o yaml`, and safe for a terminal. No further field begins after `bytesMax`. A comment has the data of a Secret as text.
    package func text(showsSecrets: Bool, bytesMax: Int = .max) -> String {
        let object = tree(.named, showsSecrets: showsSecrets).withoutManagedFields.sorted()
        let text = String(decoding: YAMLWriter.text(of: object, bytesMax: bytesMax), as: UTF8.self)
        guard showsSecrets, kind == "Secret" else { return text }
        let readable = object["data"]?.members.compactMap { member in
            SecretMask.content(of: member.value).flatMap { String(validating: $0, as: UTF8.self) }.map { member.with(.text($0)) }
        }
        guard let readable, !readable.isEmpty else { return text }
        let lines = String(decoding: YAMLWriter.text(of: .object(readable), folds: false, bytesMax: bytesMax), as: UTF8.self).unicodeScalars
            .split(separator: "\n", omittingEmptySubsequences: false).dropLast()
        return text + "# The data as text:\n" + lines.map { $0.isEmpty ? "#\n" : "#   " + String($0) + "\n" }.joined()
    }

    /// The fields in which the objects differ, those of the metadata last. The managers count only if nothing else differs.
    package func differences(to other: KubernetesValue, showsSecrets: Bool) -> [FieldDifference] {
        let (first, second) = (tree(.named, showsSecrets: showsSecrets).sorted(), other.tree(.named, showsSecrets: showsSecrets).sorted())
        let found = FieldDifference.all(first.withoutManagedFields, second.withoutManagedFields)
        guard !found.isEmpty else { return FieldDifference.all(first, second) }
        return found.filter { !$0.path.hasPrefix("metadata.") } + found.filter { $0.path.hasPrefix("metadata.") }
    }

    private static func encoding(of value: [UInt8], mentionsKind: Bool) -> Encoding? {
        switch value.first {
        case UInt8(ascii: "k"): value.starts(with: KubernetesProtobuf.prefix) ? .protobuf : value.starts(with: encryptedPrefix) ? .encrypted : nil
        case KubernetesCBOR.prefix[0]: value.starts(with: KubernetesCBOR.prefix) ? .cbor : nil
        case UInt8(ascii: "{"), 0x20, 0x0A, 0x0D, 0x09: (mentionsKind && !SecretMask.isWide(value)) || value.has(versionName) ? .json : nil
        default: nil
        }
    }

    private func tree(_ schema: ProtobufSchema, showsSecrets: Bool) -> ValueTree {
        var members = members(schema)
        func add(_ name: String, _ field: ValueTree?) {
            if let field, !members.contains(where: { $0.name == name }) { members.append(.init(name, field)) }
        }
        add("kind", kind.map { .text($0) })
        let names = [("name", name), ("namespace", namespace)].compactMap { name, text in text.map { ValueTree.Member(name, .text($0)) } }
        add("metadata", names.isEmpty ? nil : .object(names))
        let first = ["apiVersion", "kind", "metadata"]
        members = first.flatMap { name in members.filter { $0.name == name } } + members.filter { !first.contains($0.name) }
        guard isSecret, !showsSecrets else { return .object(members) }
        return isHolder ? SecretMask.apply(inside: .object(members)) : .object(SecretMask.apply(to: members, isEncrypted: format == .encrypted))
    }

    /// Without a schema only the version, the kind, the name and the namespace are needed.
    private func members(_ schema: ProtobufSchema?) -> ValueTree.Members {
        let isBrief = schema == nil
        return switch format {
        case .protobuf: KubernetesProtobuf.members(of: value, schema: schema)
        case .json: KubernetesJSON.members(of: value, isBrief: isBrief)
        case .cbor: KubernetesCBOR.members(of: value, isBrief: isBrief)
        case .encrypted: isBrief ? [] : [.init("encrypted", encryption)]
        case .unknown:
            isBrief ? [] : [SecretMask.isManifest(value) ? .init("manifest", ValueTree(value[...])) : ValueTree.undecoded(value[...])]
        }
    }

    /// `k8s:enc:PROVIDER:VERSION:KEY:` precedes the ciphertext. With a KMS, the last part is the name of the provider's configuration.
    private var encryption: ValueTree {
        let parts = value.dropFirst(Self.encryptedPrefix.count).split(separator: UInt8(ascii: ":"), maxSplits: 3, omittingEmptySubsequences: false)
        var members: ValueTree.Members = []
        for (name, part) in zip(["provider", "version", "key"], parts.dropLast()) {
            if let label = ValueTree(part).label { members.append(.init(name, .text(label))) }
        }
        return .object(members + [.init("bytes", .literal("\(parts.last?.count ?? 0)"))])
    }
}

extension [UInt8] {
    /// `part` is not empty.
    func has(_ part: [UInt8], where isWanted: (Int) -> Bool = { _ in true }) -> Bool {
        let (bytes, wanted) = (rawSpan, part.rawSpan)
        var start = 0
        while start <= count - part.count {
            guard let found = bytes._extracting(unchecked: start, count: count - part.count + 1 - start).position(of: part[0]) else { break }
            if bytes._extracting(unchecked: start + found, count: part.count).equals(wanted), isWanted(start + found) { return true }
            start += found + 1
        }
        return false
    }
}
