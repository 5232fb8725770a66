strictPeerDependencies: true
# The Temporal SDK's own dependencies have install scripts, which it does not need.
allowBuilds:
  '@swc/core': false
  protobufjs: false
