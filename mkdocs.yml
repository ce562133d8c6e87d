# The manual as a searchable site: `mkdocs serve`, or `mkdocs build --strict`.
# cluster-scripts/packages installs the theme, the plugin and the extensions.
site_name: Columba
site_description: A wide-column distributed message store for chat
site_dir: build-site

theme:
  name: material
  font: false
  features: [navigation.top, search.highlight]

extra_css: [site.css]

plugins:
  - search
  - literate-nav # expands the wildcards in nav

markdown_extensions:
  - tables
  - sane_lists # numbered steps keep their numbers across a code block
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # The same anchors as on GitHub, where the pages are read too.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

# The four books of docs/README.md. A wildcard adds the pages that are not named before it.
nav:
  - Overview: README.md
  - The store:
      - tutorial.md
      - reference/cassandra.md
      - how-to/c-app.md
      - how-to/messaging.md
      - how-to/devices.md
      - how-to/encryption.md
      - how-to/files.md
      - how-to/rows.md
      - how-to/import-export.md
      - Reference:
          - reference/guarantees.md
          - reference/limits.md
          - reference/security.md
          - reference/alternatives.md
          - reference/commands.md
          - reference/errors.md
          - reference/file-removal.md
          - reference/records.md
          - reference/import.md
          - reference/glossary.md
      - C library:
          - reference/library/README.md
          - reference/library/app.md
          - reference/library/*.md
          - MLS library: reference/library/mls/
  - Operations:
      - how-to/install.md
      - how-to/kubernetes.md
      - how-to/keys.md
      - how-to/operate.md
      - how-to/runbook.md
      - how-to/scale.md
      - how-to/backup.md
      - how-to/recover.md
      - how-to/erase.md
      - how-to/upgrade.md
      - how-to/go-public.md
      - Reference:
          - reference/performance.md
          - reference/configuration.md
          - reference/http.md
          - reference/outbound-http.md
          - reference/formats.md
  - Other clients and services:
      - how-to/choose-a-client.md
      - how-to/gateway.md
      - how-to/python.md
      - how-to/typescript.md
      - how-to/kotlin.md
      - how-to/android.md
      - how-to/ios.md
      - how-to/platforms.md
      - how-to/notifications.md
      - how-to/webhooks.md
      - how-to/web-chat.md
      - how-to/*.md
      - Reference:
          - reference/gateway.md
          - reference/*.md
  - Internals:
      - internals/*.md
      - Design: internals/design/
