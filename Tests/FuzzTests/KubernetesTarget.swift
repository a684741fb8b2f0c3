import EtcdBase
import EtcdSystem
import EtcdWire
import Kubernetes

extension FuzzTarget {
    /// A value of Kubernetes. The seeds are those that a real API server has written.
    static let kubernetes = FuzzTarget(
        name: "kubernetes",
        seeds: {
            [
                "secret.protobuf", "widget.cbor", "widget.json", "configmap.protobuf", "deployment.protobuf", "secret.encrypted",
                "kubectl/pod.protobuf",
            ].map {
                try! Files.read(Files.directory(of: #filePath) + "/../Fixtures/kubernetes/" + $0).array
            }
        },
        words: ["k8s\0", "k8s:enc:", "apiVersion", "kind", "metadata", "Secret", "data", "\u{1B}", "\u{9B}", "\\u0000", "[[[[", "{\"a\":"],
        prefixBytes: 4,
        check: { (input) throws(Finding) in
            let key = input.count.isMultiple(of: 2) ? "/registry/secrets/a/b" : "/registry/things/a/b"
            guard let value = KubernetesValue(key: Array(key.utf8), value: input) else { return }
            try require(value.isSecret || !key.contains("secrets"), "a value under the key of a Secret is no secret")
            try require(isJSON(value.json(showsSecrets: false)), "the JSON is not valid")
            try require(isJSON(value.numberedJSON(showsSecrets: false)), "the numbered JSON is not valid")
            let text = value.text(showsSecrets: true) + [value.apiVersion, value.kind, value.namespace, value.name].compactMap { $0 }.joined()
            let hasControls = text.unicodeScalars.contains { ($0.value < 0x20 && $0 != "\n") || (0x7F...0x9F).contains($0.value) }
            try require(!hasControls, "the text has a control character")
        })

    private static func isJSON(_ text: [UInt8]) -> Bool {
        do throws(JSONError) {
            var reader = try JSONReader(text.rawSpan, depthMax: 200)
            try reader.skip()
            return reader.upcoming() == nil
        } catch { return false }
    }
}
