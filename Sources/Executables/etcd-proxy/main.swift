import CommandLine
import EtcdPlatform
import Proxy

CrashReport.install()
Signals.block()
ProxyProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
