import EtcdBase
