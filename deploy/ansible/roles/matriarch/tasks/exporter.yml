---
- name: Check matriarch_exporter
  ansible.builtin.assert:
    that:
      - matriarch_exporter | string | lower in ['true', 'false']
      - matriarch_package.endswith('.deb') or not matriarch_exporter | bool
      - matriarch_exporter_address | string is match('[][A-Za-z0-9_.:-]+\Z')
    fail_msg: matriarch_exporter must be true or false, and needs Debian's packages. matriarch_exporter_address must be an address or a host name.
    quiet: true

- name: Look for the exporter's package
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status}", prometheus-postgres-exporter]
  register: matriarch_exporter_package
  check_mode: false
  changed_when: false
  failed_when: false
  when: not matriarch_exporter | bool

- name: Stop the exporter
  ansible.builtin.systemd:
    name: prometheus-postgres-exporter
    enabled: false
    state: stopped
  when: matriarch_exporter_package.stdout | default('') == 'installed'

- name: Install the exporter
  ansible.builtin.include_tasks: exporter-install.yml
  when: matriarch_exporter | bool and matriarch_member.installed and not matriarch_member.witness
