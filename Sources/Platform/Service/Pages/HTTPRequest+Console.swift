import EtcdHTTP

extension HTTPRequest {
    package static let consoleHeader = "x-etcd-console"

    /// The console sends it. The name in a browser's certificate is then no user, and no other page may read the answer.
    package var isOfConsole: Bool { header(Self.consoleHeader) != nil }
}
