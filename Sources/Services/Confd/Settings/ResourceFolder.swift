import Glibc
import CommandLine
import ConfdTemplates
import EtcdBase
import EtcdPlatform
import OpenPGP
import Service

/// What conf.d holds at one moment, in the order of the names.
struct ResourceFolder {
    private(set) var resources: [TemplateResource] = []
    private(set) var failures: [(path: String, error: UsageError)] = []
    private(set) var warnings: [String] = []

    init(_ settings: ConfdSettings) throws(StartError) {
        var writers: [String: String] = [:]
        for path in try Self.paths(settings) {
            do throws(UsageError) {
                let resource = try TemplateResource(path: path, settings)
                resources.append(resource)
                warnings += resource.warnings
                if let other = writers.updateValue(path, forKey: resource.destination) {
                    warnings.append("\(other) and \(path) both write \(resource.destination); remove one")
                }
            } catch { failures.append((path, error)) }
        }
        if resources.isEmpty, failures.isEmpty { warnings.append("\(settings.resourcesDirectory) has no resources; their names must end in .toml") }
    }

    /// Logs what is wrong, other than the warnings that are `known`.
    func report(to logger: Logger, known: Set<String> = []) {
        for warning in warnings where !known.contains(warning) { logger.warn(warning) }
        for failure in failures { logger.error("a resource cannot be used", ["error": .string(failure.error.message)]) }
    }

    private static func paths(_ settings: ConfdSettings) throws(StartError) -> [String] {
        if let name = settings.onlyResource { return [name.hasPrefix("/") ? name : settings.resourcesDirectory + "/" + name] }
        do throws(FileError) { return try files(below: settings.resourcesDirectory) } catch {
            throw StartError("\(error)\(error.isNotFound ? " --confdir must name the directory that has conf.d and templates." : "")")
        }
    }

    /// Leaves out the inner directories of a Kubernetes volume, whose files would count twice, and what Emacs and macOS put beside a file.
    private static func files(below directory: String) throws(FileError) -> [String] {
        var found: [String] = []
        for name in try Files.list(directory) where !["..", ".#", "._"].contains(where: name.hasPrefix) {
            let path = directory + "/" + name
            var status = stat()
            if unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR {
                found += try files(below: path)
            } else if name.hasSuffix("toml"), (try? Files.kind(path)) ?? .file == .file {
                found.append(path)
            }
        }
        return found
    }
}

extension TemplateRenderer {
    init(_ settings: ConfdSettings) throws(StartError) {
        var keyring: SecretKeyring?
        if let path = settings.keyringFile {
            do { keyring = try SecretKeyring(try Files.read(path, bytesMax: 16 << 20).array) } catch {
                throw StartError("--secret-keyring \(path): \(error)")
            }
        }
        self.init(templatesDirectory: settings.templatesDirectory, keyring: keyring)
    }
}
