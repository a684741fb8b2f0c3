import EtcdBase

/// The authorities that are trusted where no file is named, from the places where Go looks on Linux.
enum SystemAuthorities {
    /// The first of these that can be read counts. `SSL_CERT_FILE` names one in their place.
    private static let bundles = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/pki/tls/cacert.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
    ]
    /// All files in all of these count too, whatever their names. `SSL_CERT_DIR` names others, with colons between them.
    private static let directories = ["/etc/ssl/certs", "/etc/pki/tls/certs"]

    /// Files and certificates that cannot be read are left out. A system without any trusts nobody.
    static func load(_ environment: (String) -> String?) -> [Certificate] {
        func value(_ name: String) -> String? { environment(name).flatMap { $0.isEmpty ? nil : $0 } }
        let bundle = (value("SSL_CERT_FILE").map { [$0] } ?? bundles).first { (try? CertificateFile($0)) != nil }
        var paths = bundle.map { [$0] } ?? []
        for directory in value("SSL_CERT_DIR")?.split(separator: ":").map(String.init) ?? directories {
            paths += ((try? Files.list(directory)) ?? []).map { "\(directory)/\($0)" }.filter { (try? Files.kind($0)) == .file }
        }
        // Most files have several names, and most certificates stand in the bundle as well.
        var stamps: [Files.Stamp?] = []
        var seen: Set<[UInt8]> = []
        var authorities: [Certificate] = []
        for path in paths {
            let stamp = Files.stamp(path)
            guard !stamps.contains(stamp), let file = try? CertificateFile(path) else { continue }
            stamps.append(stamp)
            for block in file.blocks where block.label == "CERTIFICATE" && !block.hasHeaders && seen.insert(block.contents).inserted {
                if let authority = try? Certificate(encoded: block.contents) { authorities.append(authority) }
            }
        }
        return authorities
    }
}
