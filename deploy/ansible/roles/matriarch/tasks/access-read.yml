---
# Registers the dynamic configuration as matriarch_shown. An option of a pg_hba line can be a password.
- name: Read the dynamic configuration
  ansible.builtin.command: matriarch show-config --format json
  register: matriarch_shown
  check_mode: false
  changed_when: false
  failed_when: false
  no_log: true

- name: Check that the dynamic configuration was read
  ansible.builtin.assert:
    that: matriarch_shown.rc == 0
    fail_msg: "{{ matriarch_shown.stderr }}"
    quiet: true
