# Only columba/ is public. The other schemas here describe the nodes' private protocol.
version: v2
modules:
  - path: .
    includes: [columba]
lint:
  use: [STANDARD]
breaking:
  use: [FILE]
