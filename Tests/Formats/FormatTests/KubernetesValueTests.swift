import EtcdBase
import EtcdPlatform
import Kubernetes
import Testing

@Suite struct KubernetesValueTests {
    private static let secretKey = "/registry/secrets/shop/login"
    private static let password = "correct-horse-battery"
    private static let passwordBase64 = "Y29ycmVjdC1ob3JzZS1iYXR0ZXJ5"

    private func fixture(_ name: String) throws -> [UInt8] {
        try Files.read(Files.directory(of: #filePath) + "/../../Fixtures/kubernetes/" + name).array
    }

    private func decoded(_ value: [UInt8], key: String = "/registry/things/a") throws -> KubernetesValue {
        try #require(KubernetesValue(key: bytes(key), value: value))
    }

    private func json(_ value: KubernetesValue, showsSecrets: Bool = false) -> String {
        String(decoding: value.json(showsSecrets: showsSecrets), as: UTF8.self)
    }

    private func field(_ number: UInt8, _ content: [UInt8]) -> [UInt8] {
        var out = ByteBuffer()
        out.append(varint: UInt64(number) << 3 | 2)
        out.append(varint: UInt64(content.count))
        return out.span.array + content
    }

    private func protobuf(_ message: [UInt8]) -> [UInt8] {
        [bytes("k8s\0"), field(1, field(1, bytes("v1")) + field(2, bytes("Thing"))), field(2, message)].flatMap { $0 }
    }

    @Test(arguments: [
        ("configmap.protobuf", "protobuf v1 ConfigMap shop settings"), ("deployment.protobuf", "protobuf apps/v1 Deployment shop web"),
        ("widget.json", "json example.com/v1 Widget shop gear"), ("widget.cbor", "cbor example.com/v1 Widget shop gear"),
    ]) func `the kind and the name come from the value`(_ file: String, _ expected: String) throws {
        let value = try decoded(fixture(file))
        #expect([value.encoding, value.apiVersion, value.kind, value.namespace, value.name].compactMap { $0 }.joined(separator: " ") == expected)
        #expect(!value.isSecret && !json(value).contains("undecoded"))
    }

    @Test func `metadata has names, and the rest has numbers`() throws {
        let text = try decoded(fixture("configmap.protobuf")).text(showsSecrets: false)
        let parts = [
            "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n  namespace: shop\n  uid: ", "\n  creationTimestamp: 20",
            "\n  labels:\n    app: web\n  ownerReferences:\n    - kind: Deployment\n      name: web\n", "\n      controller: true\n",
            "\n  managedFields:\n    - manager: tests\n      operation: Update\n",
            "\n2:\n  - 1: app.conf\n    2: |\n      port = 8080\n      mode = fast\n  - 1: greeting\n    2: grüß dich\n",
            "\n3:\n  1: logo\n  2: !!binary iVBORw0KGgoAAP8=\n",
        ]
        for part in parts { #expect(text.contains(part), "\(part) is not in \(text)") }
        let deployment = json(try decoded(fixture("deployment.protobuf")))
        for part in [#""generation":1"#, #""2":{"1":3,"#, #""1":"nginx","2":"nginx:1.27""#, #"{"1":"cpu","2":{"1":"250m"}}"#] {
            #expect(deployment.contains(part), "\(part) is not in \(deployment)")
        }
    }

    @Test(arguments: ["widget.json", "widget.cbor"]) func `a custom resource keeps its types`(_ file: String) throws {
        let value = try decoded(fixture(file))
        for part in [#""teeth":12"#, #""offset":-3"#, #""ratio":1.5"#, #""oiled":true"#, #""tags":["a","ü"]"#] { #expect(json(value).contains(part)) }
        #expect(json(value).contains("fieldsV1") && !value.text(showsSecrets: false).contains("fieldsV1"))
    }

    @Test func `an encrypted value names its provider, and its key names the object`() throws {
        let value = try decoded(fixture("secret.encrypted"), key: Self.secretKey)
        let start = #"{"kind":"Secret","metadata":{"name":"login","namespace":"shop"},"encrypted":{"provider":"aescbc","version":"v1","key":"key1","#
        #expect(value.isSecret && value.encoding == "encrypted" && json(value).hasPrefix(start))
        let keys = [
            ("/registry/minions/n1", "Node n1"), ("/registry/services/specs/a/b", "Service a b"),
            ("/kubernetes.io/networkpolicies/a/b", "NetworkPolicy a b"),
            ("/registry/example.com/widgets/a/b", "widgets a b"), ("/one/two/secrets/a/b", "Secret a b"),
            ("/registry/configmaps/secrets/b", "ConfigMap secrets b"),
        ]
        for (key, expected) in keys {
            let value = try decoded(bytes("k8s:enc:kms:v2:vault:\u{1}"), key: key)
            #expect([value.kind, value.namespace, value.name].compactMap { $0 }.joined(separator: " ") == expected)
        }
    }

    @Test func `a secret and its copy in the annotation are shown only on request`() throws {
        let value = try decoded(fixture("secret.protobuf"))
        #expect(value.isSecret && json(value).hasSuffix(#""data":{"password":"(hidden, 21 bytes)"},"type":"Opaque"}"#))
        #expect(json(value).contains(#""owner":"team-a""#) && !json(value).contains(Self.passwordBase64))
        #expect(json(value, showsSecrets: true).contains(Self.password) && value.text(showsSecrets: true).contains(Self.passwordBase64))
    }

    @Test func `a damaged secret stays hidden`() throws {
        let copy = #"{\"data\":{\"password\":\"\#(Self.passwordBase64)\"}}"#
        let text = """
            {"apiVersion":"v1","kind":"Secret","metadata":{"name":"login","annotations":{"kubectl.kubernetes.io/last-applied-configuration":\
            "\(copy)"}},"data":{"password":"\(Self.passwordBase64)"},"type":"Opaque"}
            """
        for damaged in damagedCopies(of: [try fixture("secret.protobuf")], count: 700) + damagedCopies(of: [bytes(text)], count: 300)
        where !damaged.isEmpty {
            let value = try decoded(damaged, key: Self.secretKey)
            let shown = json(value) + (value.name ?? "") + (value.kind ?? "")
            #expect(value.isSecret && !shown.contains(Self.password) && !shown.contains(Self.passwordBase64), "\(damaged)")
        }
    }

    @Test func `a namespace that is called secrets hides nothing, and values of other programs are none of Kubernetes`() throws {
        #expect(try !decoded(fixture("configmap.protobuf"), key: "/registry/configmaps/secrets/settings").isSecret)
        for value in ["", "k8s", "plain", #"{"kind":"x"}"#, #"{"a":"apiVersion"}"#] {
            #expect(KubernetesValue(key: [47], value: bytes(value)) == nil)
        }
        #expect(KubernetesValue(key: bytes("/app/secrets/db"), value: bytes("plain")) == nil)
    }

    @Test func `text is told from messages`() throws {
        let name = String(repeating: "a", count: 40)
        let message = [
            field(2, bytes("hi")), field(3, field(1, bytes(name))), field(4, bytes("\nline")), field(5, [0, 1]), field(6, bytes("\u{1B}[0m")),
        ]
        let value = try decoded(protobuf(message.flatMap { $0 }))
        #expect(json(value).hasSuffix(#""2":"hi","3":{"1":"\#(name)"},"4":"\nline","5":{"base64":"AAE="},"6":"\u001b[0m"}"#))
        #expect(value.text(showsSecrets: false).hasSuffix(#"6: "\x1b[0m""# + "\n"))
    }

    @Test func `deep nesting ends as bytes`() throws {
        let nested = (0..<2000).reduce([UInt8]()) { inner, _ in field(2, inner) }
        #expect(json(try decoded(protobuf(nested))).contains("base64"))
        let deep = [
            bytes(#"{"apiVersion":"v1","kind":"K","a":"#) + [UInt8](repeating: 0x5B, count: 50_000),
            [[0xD9, 0xD9, 0xF7, 0xA3], bytes("JapiVersionBv1DkindAKAa"), [UInt8](repeating: 0x81, count: 50_000)].flatMap { $0 },
        ]
        for value in deep { #expect(json(try decoded(value)).contains(#""undecoded":"#)) }
    }
}
