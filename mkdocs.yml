# The manual as a searchable site: `mkdocs serve`, or `mkdocs build --strict`.
# cluster-scripts/packages installs the theme, the plugin and the extensions.
site_name: Columba
site_description: A chat backend that you host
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

# A wildcard adds the pages that are not named before it, so a new page needs no line here.
nav:
  - Overview: README.md
  - tutorial.md
  - Build an application:
      - how-to/choose-a-client.md
      - how-to/messaging.md
      - how-to/files.md
      - how-to/devices.md
      - how-to/notifications.md
      - how-to/webhooks.md
      - how-to/send-check.md
      - how-to/gateway.md
      - how-to/login.md
      - how-to/encryption.md
      - how-to/c-app.md
      - how-to/platforms.md
      - how-to/python.md
      - how-to/kotlin.md
      - how-to/android.md
      - how-to/ios.md
      - how-to/public-chat.md
      - how-to/typescript.md
      - how-to/web-chat.md
      - how-to/rows.md
      - how-to/import-export.md
      - how-to/migrate-from-cassandra.md
      - how-to/keyspace-data.md
  - Run a cluster:
      - how-to/go-public.md
      - how-to/install.md
      - how-to/deploy.md
      - how-to/kubernetes.md
      - how-to/addresses.md
      - how-to/keys.md
      - how-to/monitor.md
      - how-to/runbook.md
      - how-to/operate.md
      - how-to/scale.md
      - how-to/backup.md
      - how-to/erase.md
      - how-to/recover.md
      - how-to/upgrade.md
      - how-to/*.md
  - Reference:
      - reference/guarantees.md
      - reference/limits.md
      - reference/security.md
      - reference/alternatives.md
      - reference/cassandra.md
      - reference/performance.md
      - reference/sizing.md
      - reference/*.md
  - C library:
      - reference/library/README.md
      - reference/library/*.md
      - MLS library: reference/library/mls/
  - Internals:
      - internals/*.md
      - Design: internals/design/
