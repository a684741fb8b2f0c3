import CommandLine
import EtcdSystem
import Member
import Proxy

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
EtcdProgram.run(Array(Swift.CommandLine.arguments.dropFirst()), commands: ProxyProgram.commandsOfEtcd, proxy: ProxyProgram.serveAsEtcd)
