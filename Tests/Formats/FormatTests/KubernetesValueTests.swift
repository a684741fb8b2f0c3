import EtcdBase
import EtcdSystem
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

    private func protobuf(_ message: [UInt8], kind: String = "Thing") -> [UInt8] {
        [bytes("k8s\0"), field(1, field(1, bytes("v1")) + field(2, bytes(kind))), field(2, message)].flatMap { $0 }
    }

    private func numbered(_ value: KubernetesValue, showsSecrets: Bool = false) -> String {
        String(decoding: value.numberedJSON(showsSecrets: showsSecrets), as: UTF8.self)
    }

    private func thing(_ members: String) throws -> KubernetesValue { try decoded(bytes(#"{"apiVersion":"v1","kind":"Thing",\#(members)}"#)) }

    @Test(arguments: [
        ("configmap.protobuf", "protobuf v1 ConfigMap shop settings"), ("deployment.protobuf", "protobuf apps/v1 Deployment shop web"),
        ("widget.json", "json example.com/v1 Widget shop gear"), ("widget.cbor", "cbor example.com/v1 Widget shop gear"),
    ]) func `the kind and the name come from the value`(_ file: String, _ expected: String) throws {
        let value = try decoded(fixture(file))
        #expect([value.encoding, value.apiVersion, value.kind, value.namespace, value.name].compactMap { $0 }.joined(separator: " ") == expected)
        #expect(!value.isSecret && !json(value).contains("undecoded"))
    }

    /// The API server has written the first file, and kubectl has printed the second.
    @Test(arguments: ["pod", "service", "event", "controllerrevision", "certificatesigningrequest", "text"])
    func `an object reads as in kubectl`(_ name: String) throws {
        let expected = String(decoding: try fixture("kubectl/\(name).yaml"), as: UTF8.self)
        #expect(try decoded(fixture("kubectl/\(name).protobuf")).text(showsSecrets: false) == expected)
    }

    @Test func `JSON has the names, bytes in base64, and the fields of the managers`() throws {
        let deployment = json(try decoded(fixture("deployment.protobuf")))
        for part in [#""replicas":3,"#, #""image":"nginx:1.27""#, #""limits":{"cpu":"250m"}"#, #""maxSurge":"25%""#, #""fieldsV1":{"f:spec":"#] {
            #expect(deployment.contains(part), "\(part) is not in \(deployment)")
        }
        #expect(json(try decoded(fixture("configmap.protobuf"))).contains(#""binaryData":{"logo":"iVBORw0KGgoAAP8="}"#))
    }

    @Test func `the numbered JSON stays as scripts know it`() throws {
        let deployment = numbered(try decoded(fixture("deployment.protobuf")))
        for part in [#""generation":1"#, #""2":{"1":3,"#, #""1":"nginx","2":"nginx:1.27""#, #"{"1":"cpu","2":{"1":"250m"}}"#] {
            #expect(deployment.contains(part), "\(part) is not in \(deployment)")
        }
        #expect(deployment.contains(#""managedFields":[{"manager":"tests","#) && !deployment.contains("fieldsV1"))
        let secret = numbered(try decoded(fixture("secret.protobuf")), showsSecrets: true)
        #expect(secret.hasSuffix(#""data":{"password":"\#(Self.password)"},"type":"Opaque"}"#))
    }

    @Test func `a field that is unknown, or of another type, keeps its number`() throws {
        let volume = field(1, field(1, bytes("v")) + field(2, field(99, bytes("new"))))
        let spec = [volume, field(2, field(1, bytes("web"))), field(4, bytes("soon")), field(190, bytes("later"))].flatMap { $0 }
        let expected = "spec:\n  containers:\n  - name: web\n  volumes:\n  - name: v\n    2.99: new\n  4: soon\n  190: later\n"
        #expect(try decoded(protobuf(field(2, spec), kind: "Pod")).text(showsSecrets: false).hasSuffix(expected))
    }

    @Test func `differences name the fields, and tell that a secret has changed but not how`() throws {
        func differences(_ first: KubernetesValue, _ second: KubernetesValue) -> [String] {
            first.differences(to: second, showsSecrets: false).map { difference in
                let sides = [difference.first, difference.second].map { String(decoding: $0 ?? bytes("-"), as: UTF8.self) }
                return "\(difference.path) \(sides[0]) \(sides[1])"
            }
        }
        let first = try thing(#""metadata":{"labels":{"a/b":"x"},"managedFields":[1]},"spec":{"ports":[80],"replicas":3}"#)
        let second = try thing(#""metadata":{"labels":{},"managedFields":[2]},"spec":{"ports":[80,443],"replicas":5}"#)
        #expect(differences(first, second) == ["spec.ports[1] - 443", "spec.replicas 3 5", #"metadata.labels["a/b"] "x" -"#])
        let secrets = try ["aaa", "bbb"].map { try decoded(protobuf(field(2, field(1, bytes("pin")) + field(2, bytes($0))), kind: "Secret")) }
        #expect(differences(secrets[0], secrets[1]) == [#"data.pin "(hidden, 3 bytes)" "(hidden, 3 bytes)""#])
    }

    @Test(arguments: ["widget.json", "widget.cbor"]) func `a custom resource keeps its types`(_ file: String) throws {
        let value = try decoded(fixture(file))
        for part in [#""teeth":12"#, #""offset":-3"#, #""ratio":1.5"#, #""oiled":true"#, #""tags":["a","ü"]"#] { #expect(json(value).contains(part)) }
        #expect(json(value).contains("fieldsV1") && !value.text(showsSecrets: false).contains("fieldsV1"))
    }

    @Test func `an encrypted value names its provider, and its key names the object`() throws {
        let value = try decoded(fixture("secret.encrypted"), key: Self.secretKey)
        let start = #"{"kind":"Secret","metadata":{"name":"login","namespace":"shop"},"encrypted":{"provider":"aescbc","version":"v1","key":"key1","#
        #expect(value.isSecret && value.encoding == "encrypted" && numbered(value).hasPrefix(start))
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
        #expect(value.isSecret && json(value).contains(#""data":{"password":"(hidden, 21 bytes)"},"#))
        #expect(json(value).contains(#""owner":"team-a""#) && !json(value).contains(Self.passwordBase64))
        #expect(json(value, showsSecrets: true).contains(#""data":{"password":"\#(Self.passwordBase64)"}"#))
        #expect(value.text(showsSecrets: true).hasSuffix("# The data as text:\n#   password: \(Self.password)\n"))
    }

    @Test(arguments: [
        "apiVersion: v1\ndata:\n  pin: PIN\nkind: Secret\n", "\u{FEFF}---\r\n'kind': 'Secret'\r\nstringData:\r\n  pin: PIN\r\n",
        "\u{FEFF} {\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"data\":{\"pin\":\"PIN\"}}", "{'kind': 'Secret', 'data': {'pin': 'PIN'}}",
        #"{"apiVersion":"v1","kind":"\u0053ecret","data":{"pin":"PIN"}}"#, #"[{"kind":"Secret","data":{"pin":"PIN"}}]"#,
        #"{"apiVersion":"v1","kind":"List","items":[{"kind":"Secret","data":{"pin":"PIN"}}]}"#,
        #"{"apiVersion":"v1","kind":"SecretList","items":[{"data":{"pin":"PIN"}}]}"#,
        #"{"manifest":"{\"kind\":\"Secret\",\"data\":{\"pin\":\"PIN\"}}"}"#,
        #"{"apiVersion":"v1","kind":"ConfigMap","data":{"a.yaml":"kind: Secret\nstringData:\n  pin: PIN\n"}}"#,
        #"{"apiVersion":"v1","kind":"Secret","metadata":{"annotations":{"note":"it is PIN"}},"stringData":{"pin":"PIN"}}"#,
        #"{"apiVersion":"v1","data":{"pin":"PIN"},"x":?,"kind":"Secret"}"#,
    ]) func `a secret is masked in any form and under any key`(_ form: String) throws {
        let value = try decoded(bytes(form.replacing("PIN", with: "c3dvcmRmaXNo")), key: "/app/anything")
        #expect(value.isSecret && !(json(value) + numbered(value) + value.text(showsSecrets: false)).contains("c3dvcmRmaXNo"))
        #expect(json(value, showsSecrets: true).contains("c3dvcmRmaXNo"))
    }

    @Test(arguments: ["kind: Secret\r\nstringData:\r\n  pin: hunter\r\n", #"{"kind":"Secret","stringData":{"pin":"hunter"}}"#], ["", "\u{FEFF}"])
    func `a manifest in UTF-16 is masked`(_ text: String, _ mark: String) throws {
        for shifts in [[0, 8], [8, 0]] {
            let wide: [UInt8] = (mark + text).utf16.flatMap { unit in shifts.map { UInt8(truncatingIfNeeded: unit >> $0) } }
            let value = try decoded(wide, key: "/app/anything")
            #expect(value.isSecret && json(value).contains(#""manifest":"(hidden, "#))
        }
    }

    @Test func `only a damaged secret is undecoded`() throws {
        #expect(json(try decoded(bytes("kind: Secret\ndata:\n  pin: a\n"), key: Self.secretKey)).contains(#""manifest":"(hidden, "#))
        #expect(json(try decoded(Array(fixture("secret.protobuf").dropFirst()), key: Self.secretKey)).contains(#""undecoded":"(hidden, "#))
    }

    @Test func `a secret in CBOR is masked inside of another object`() throws {
        let parts: [[UInt8]] = [
            [0xD9, 0xD9, 0xF7, 0xA3], bytes("JapiVersionBv1DkindAKDspec"), [0xA2], bytes("DkindFSecretDdata"), [0xA1], bytes("CpinFhunter"),
        ]
        #expect(json(try decoded(parts.flatMap { $0 })).hasSuffix(#""spec":{"data":{"pin":"(hidden, 6 bytes)"},"kind":"Secret"}}"#))
    }

    @Test func `a reference to a secret is no secret`() throws {
        let copy = #""copy":"{\"data\":1,\"ref\":{\"kind\":\"Secret\"}}""#
        #expect(try !thing(#""data":{"ref":{"kind":"Secret","name":"tls"}},\#(copy)"#).isSecret)
        for text in ["kind: ExternalSecret\ndata: 1", "metadata: {}\nref:\n  kind: Secret", "Secret data"] {
            #expect(KubernetesValue(key: bytes("/app/a"), value: bytes(text)) == nil)
        }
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
            let shown = json(value) + numbered(value) + (value.name ?? "") + (value.kind ?? "")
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
        #expect(value.text(showsSecrets: false).hasSuffix(#"6: "\e[0m""# + "\n"))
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
