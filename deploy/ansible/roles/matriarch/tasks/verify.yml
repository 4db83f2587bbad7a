---
- name: Look for a backup
  ansible.builtin.command: matriarch list
  register: matriarch_status
  changed_when: false

# The leader starts it by itself. This follows it, and reports why it fails.
- name: Wait for the first backup
  ansible.builtin.command: matriarch backup
  when: "matriarch_status.stdout is search('Last good backup: (none|unknown)')"
  changed_when: true

- name: Run matriarch doctor
  ansible.builtin.command: matriarch doctor
  register: matriarch_doctor
  changed_when: false
  until: matriarch_doctor is success
  retries: 3
