---
# Runs before matriarch_config is applied. A list there replaces the list in force, with the lines of members and applications.
- name: Check the pg_hba keys of matriarch_config
  when: matriarch_config | matriarch_hba_lists | length > 0 or matriarch_config.get('postgresql', {}) is none
  block:
    - name: Read the lines in force
      ansible.builtin.import_tasks: access-read.yml

    - name: Check that matriarch_config removes no line
      ansible.builtin.assert:
        that: matriarch_replaced | length == 0
        fail_msg: "{{ matriarch_replaced }}"
        quiet: true
      vars:
        matriarch_replaced: "{{ matriarch_shown.stdout | from_json | matriarch_replaced_lines(matriarch_config, matriarch_access is not none) }}"
