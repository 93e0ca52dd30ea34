- name: Manual
  href: docs/
  homepage: docs/index.md
- name: API reference
  href: api/
  homepage: api/index.md
- name: Changelog
  href: CHANGELOG.md
