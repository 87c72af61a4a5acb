# The manual as a web site. deploy/manual builds it.
site_name: Rhizome
site_description: The manual of Rhizome, a peer-to-peer mesh for AI inference
site_dir: target/manual
dev_addr: 127.0.0.1:8800 # A node has the default port, 8000.
use_directory_urls: false

theme:
  name: material
  font: false # The theme's fonts come from another host.
  logo: icon.svg
  favicon: icon.svg
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: black
      toggle: {icon: material/theme-light-dark, name: Dark theme}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: black
      toggle: {icon: material/theme-light-dark, name: Light theme}
  features: [navigation.tabs, navigation.tabs.sticky, content.code.copy, search.highlight]
extra_css: [site.css]
extra_javascript: [site.js]

hooks: [deploy/site/repository_links.py, deploy/site/pages.py]

plugins:
  - search:
      # With a stemmer, a search for shareRequests would find nothing.
      separator: '[\s\-,:=\[\]()"`/]+|\.(?!\d)'
      pipeline: [trimmer, stopWordFilter]
      fields: {title: {boost: 10}} # By default, one word in a title outweighs all words in a text.

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - sane_lists
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # as on GitHub

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

not_in_nav: /repository/

nav:
  - Start:
      - README.md
      - start/home.md
      - start/edge.md
      - start/fleet.md
      - start/research.md
      - limits.md
  - Guides:
      - guides/getting-started.md
      - guides/install.md
      - guides/home.md
      - guides/own-model.md
      - guides/apps.md
      - guides/cameras.md
      - guides/tiers.md
      - guides/kubernetes.md
      - guides/fleet.md
      - guides/experiment.md
  - Reference:
      - Glossary: reference/concepts.md
      - reference/commands.md
      - reference/settings.md
      - reference/kinds.md
      - reference/problems.md
      - reference/metrics.md
      - reference/troubleshooting.md
      - Models:
          - reference/models.md
          - reference/versions.md
          - reference/conversions.md
          - reference/tasks.md
          - reference/serving.md
          - reference/gpus.md
          - reference/engines.md
          - reference/ollama.md
          - reference/gguf.md
      - Clients:
          - reference/clients.md
          - reference/language-apis.md
          - reference/streams.md
          - reference/access.md
          - reference/connect.md
          - reference/jobs.md
          - reference/job-store.md
      - Cameras and sensors:
          - reference/pipelines.md
          - reference/pipeline-sources.md
          - reference/objects.md
          - reference/detectors.md
      - Nodes:
          - reference/operating.md
          - reference/state.md
          - reference/pairing.md
          - reference/joining.md
          - reference/platforms.md
          - reference/chart.md
          - reference/sealing.md
          - reference/outbound.md
          - reference/paths.md
          - reference/timeouts.md
          - reference/upgrading.md
          - reference/releases.md
      - Policy:
          - reference/policy.md
          - reference/protection.md
          - reference/revocations.md
          - reference/policy-recovery.md
          - reference/placement.md
          - reference/rollouts.md
          - reference/routing.md
          - reference/fallback.md
          - reference/sites.md
          - reference/links.md
          - reference/fleet.md
          - reference/bundles.md
      - Monitoring:
          - reference/console.md
          - reference/reports.md
          - reference/alerts.md
          - reference/drift.md
          - reference/telemetry.md
          - reference/capacity.md
      - Research:
          - reference/simulator.md
          - reference/scenarios.md
          - reference/graphs.md
          - reference/simulated-engines.md
          - reference/plugins.md
          - reference/python-routers.md
          - reference/research-data.md
          - reference/planning.md
  - Design:
      - design/architecture.md
      - design/gossip.md
      - design/hops.md
      - design/routing.md
      - design/swarm.md
      - design/names.md
      - design/policy.md
      - design/exactness.md
      - design/threat-model.md
      - design/storms.md
      - design/benchmarks.md
      - design/studies.md
  - Project:
      - repository/CHANGELOG.md
      - repository/CONTRIBUTING.md
      - repository/SECURITY.md
