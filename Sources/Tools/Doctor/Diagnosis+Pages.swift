import EtcdBase
import EtcdWire

/// Commands that read a member's HTTP pages with curl.
extension Diagnosis {
    /// The page accepts only a token as a login, so root's certificate does not help.
    func commands(toListWatchesOf member: Member) -> [String] {
        guard let url = member.listed.clientURLs.first.map({ Self.word($0, punctuation: "-_.:/[]") }) else { return [] }
        let curl = (["curl", "-fsS"] + tlsFlags(for: url, of: member)).joined(separator: " ")
        guard facts.watchListNeedsLogin else { return ["\(curl) \(url)/debug/watches"] }
        // printf is built into the shell, so the password appears in no command line.
        let request = #"printf '{"name":"root","password":"%s"}' "$(cat root.password)""#
        let login = #"\#(request) | \#(curl) \#(url)/v3/auth/authenticate -d @- | sed 's/.*"token":"//; s/".*//'"#
        return ["# The file root.password must contain root's password.", #"\#(curl) -H "Authorization: $(\#(login))" \#(url)/debug/watches"#]
    }

    private func tlsFlags(for url: String, of member: Member) -> [String] {
        guard url.hasPrefix("https://") else { return [] }
        var files = [("--cacert", facts.authorities?.path)]
        if facts.listeners.contains(where: { $0.member == member.id && !$0.isPeer && $0.demandsCertificate }) {
            files += [("--cert", facts.identity?.path), ("--key", facts.keyFile)]
        }
        return files.compactMap { flag, path in path.map { "\(flag) \(typedPath($0))" } }
    }

    /// With Compose, curl runs on the host, where the container's folders do not exist.
    private func typedPath(_ path: String) -> String {
        let typed = facts.compose == nil ? path : String(path.split(separator: "/").last ?? "")
        return Self.word(typed, punctuation: "-_./") == typed ? typed : "'" + typed.replacing("'", with: #"'\''"#) + "'"
    }
}
