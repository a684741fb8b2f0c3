import EtcdBase

/// A value that the API server of Kubernetes has stored. Decides its encoding, and whether it is a secret. It knows no schemas but those of the
/// metadata and of a Secret. Making one reads only the kind and the name; `json` and `text` decode the rest.
package struct KubernetesValue {
    private enum Encoding: String {
        case protobuf, json, cbor, encrypted
        /// The key is that of a Secret, and the value is too damaged to tell.
        case unknown
    }

    private static let encryptedPrefix = Array("k8s:enc:".utf8)
    private static let secretsFolder = Array("/secrets/".utf8)
    private static let versionName = Array("apiVersion".utf8)

    /// Printable text. Those of an encrypted or damaged value come from its key.
    package private(set) var apiVersion, kind, name, namespace: String?
    package private(set) var isSecret = false
    private let format: Encoding
    private let value: [UInt8]

    /// protobuf, json, cbor, encrypted, or unknown.
    package var encoding: String { format.rawValue }

    /// Nil if it is no value of Kubernetes.
    package init?(key: [UInt8], value: [UInt8]) {
        let mentionsSecrets = key.has(Self.secretsFolder)
        guard let format = Self.encoding(of: value) ?? (mentionsSecrets && !value.isEmpty && KubernetesKey(key).isSecret ? .unknown : nil) else {
            return nil
        }
        (self.format, self.value) = (format, value)
        let head = KubernetesField.object(members(isBrief: true))
        (apiVersion, kind) = (head["apiVersion"]?.label, head["kind"]?.label)
        (name, namespace) = (head["metadata"]?["name"]?.label, head["metadata"]?["namespace"]?.label)
        let isTyped = apiVersion != nil && kind != nil
        // Other programs store JSON and CBOR too.
        guard isTyped || mentionsSecrets || kind == "Secret" || (format != .json && format != .cbor) else { return nil }
        isSecret = kind == "Secret" || (mentionsSecrets && (KubernetesKey(key).mayBeSecret || (!isTyped && format != .encrypted)))
        if name == nil {
            let path = KubernetesKey(key)
            kind = kind ?? path.kind
            if head["metadata"] == nil { (name, namespace) = (path.name, path.namespace) }
        }
    }

    /// One object, without a line end. Bytes that are no text are `{"base64":"…"}`.
    package func json(showsSecrets: Bool) -> [UInt8] {
        var out = ByteBuffer()
        tree(showsSecrets: showsSecrets).write(json: &out)
        return out.span.array
    }

    /// Indented lines in the manner of YAML, each with its line end, and safe for a terminal. No further field begins after `bytesMax`.
    package func text(showsSecrets: Bool, bytesMax: Int = .max) -> String {
        var out = ""
        tree(showsSecrets: showsSecrets).withShortManagedFields.write(text: &out, bytesMax: bytesMax)
        return out
    }

    private static func encoding(of value: [UInt8]) -> Encoding? {
        switch value.first {
        case UInt8(ascii: "k"): value.starts(with: KubernetesProtobuf.prefix) ? .protobuf : value.starts(with: encryptedPrefix) ? .encrypted : nil
        case KubernetesCBOR.prefix[0]: value.starts(with: KubernetesCBOR.prefix) ? .cbor : nil
        case UInt8(ascii: "{"), 0x20, 0x0A, 0x0D, 0x09: value.has(versionName) ? .json : nil
        default: nil
        }
    }

    private func tree(showsSecrets: Bool) -> KubernetesField {
        var members = members(isBrief: false)
        func add(_ name: String, _ field: KubernetesField?) {
            if let field, !members.contains(where: { $0.name == name }) { members.append((name, field)) }
        }
        add("kind", kind.map { .text($0) })
        let names: KubernetesField.Members = [("name", name), ("namespace", namespace)].compactMap { member in member.1.map { (member.0, .text($0)) }
        }
        add("metadata", names.isEmpty ? nil : .object(names))
        let first = ["apiVersion", "kind", "metadata"]
        members = first.flatMap { name in members.filter { $0.name == name } } + members.filter { !first.contains($0.name) }
        return .object(isSecret && !showsSecrets ? SecretMask.apply(to: members, isEncrypted: format == .encrypted) : members)
    }

    /// `isBrief`: only the version, the kind, the name and the namespace are needed.
    private func members(isBrief: Bool) -> KubernetesField.Members {
        switch format {
        case .protobuf: KubernetesProtobuf.members(of: value, isBrief: isBrief)
        case .json: KubernetesJSON.members(of: value, isBrief: isBrief)
        case .cbor: KubernetesCBOR.members(of: value, isBrief: isBrief)
        case .encrypted: isBrief ? [] : [("encrypted", encryption)]
        case .unknown: isBrief ? [] : [KubernetesField.undecoded(value[...])]
        }
    }

    /// `k8s:enc:PROVIDER:VERSION:KEY:` precedes the ciphertext. With a KMS, the last part is the name of the provider's configuration.
    private var encryption: KubernetesField {
        let parts = value.dropFirst(Self.encryptedPrefix.count).split(separator: UInt8(ascii: ":"), maxSplits: 3, omittingEmptySubsequences: false)
        var members: KubernetesField.Members = []
        for (name, part) in zip(["provider", "version", "key"], parts.dropLast()) {
            if let label = KubernetesField(part).label { members.append((name, .text(label))) }
        }
        return .object(members + [("bytes", .literal("\(parts.last?.count ?? 0)"))])
    }
}

extension [UInt8] {
    /// `part` is not empty.
    func has(_ part: [UInt8]) -> Bool {
        let (bytes, wanted) = (rawSpan, part.rawSpan)
        var start = 0
        while start <= count - part.count {
            guard let found = bytes._extracting(unchecked: start, count: count - part.count + 1 - start).position(of: part[0]) else { break }
            if bytes._extracting(unchecked: start + found, count: part.count).equals(wanted) { return true }
            start += found + 1
        }
        return false
    }
}
