# website/manual.py adds the API reference, the slides and the pages that live outside docs/.
# Do not set repo_url: the theme would then call GitHub's API, and the site contacts no other host.
site_name: kubelab
site_dir: build/manual
use_directory_urls: false
hooks: [website/manual.py]
theme:
  name: material
  font: false
  logo: logo.svg
  favicon: logo.svg
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-night, name: Switch to the dark theme }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-sunny, name: Switch to the light theme }
extra_css: [extra.css]
extra_javascript: [offline.js]
markdown_extensions:
  - admonition
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: { permalink: true, toc_depth: 3 }
plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          options:
            docstring_style: google
            docstring_options: { warnings: false }
            extensions: [website/docstring_examples.py]
            inherited_members: true
            merge_init_into_class: true
            separate_signature: true
            show_bases: false
            show_root_heading: true
            show_root_full_path: false
            show_source: false
nav:
  - index.md
  - students.md
  - The course: course.md
  - For teachers: [teaching/README.md]
  - Topics to teach:
      - reference/scheduling.md
      - reference/etcd.md
      - reference/dns.md
      - reference/ingress.md
      - reference/storage.md
  - quickstart.md
  - own-app.md
  - workbench.md
  - views.md
  - concepts.md
  - faults.md
  - extending.md
  - differences.md
  - Reference:
      - Setup and tools:
          - reference/installation.md
          - reference/views.md
          - reference/terminal.md
          - reference/saving.md
          - reference/troubleshooting.md
          - reference/website.md
          - glossary.md
      - Marks and saved work:
          - reference/grading.md
          - reference/student-work.md
      - Experiments:
          - reference/experiments.md
          - reference/load.md
          - reference/own-images.md
          - reference/build-your-own.md
      - Inside the cluster:
          - reference/etcdctl.md
          - reference/nodes.md
          - reference/kubeadm.md
          - reference/monitoring.md
          - reference/autoscaling.md
          - reference/devices.md
      - Real clients and clusters:
          - reference/serving.md
          - reference/lab-sheets.md
          - reference/own-cluster.md
          - reference/on-call.md
      - Names and commands:
          - reference/api.md
          - reference/public-names.md
          - reference/cli.md
          - reference/magics.md
          - reference/images.md
          - reference/packs.md
      - Limits and versions:
          - reference/limits.md
          - reference/compatibility.md
          - changes.md
  - For contributors:
      - About kubelab: about.md
      - contributing.md
      - architecture.md
      - reference/recipes.md
      - reference/testing.md
      - reference/source-index.md
      - reference/performance.md
      - reference/site-internals.md
      - reference/publishing.md
