import CommandLine
import EtcdSystem
import Proxy

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
ProxyProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
