---
# Included on all members if matriarch_access is set.
- name: Prepare the sessions
  ansible.builtin.import_tasks: session.yml

- name: Compose the list of access rules
  when: inventory_hostname == matriarch_command_host
  block:
    - name: Read the lines in force
      ansible.builtin.import_tasks: access-read.yml

    - name: Compose the list
      ansible.builtin.set_fact:
        matriarch_hba: >-
          {{ matriarch_shown.stdout | from_json | matriarch_compose(matriarch_access, matriarch_local.agent_roles, matriarch_own_keys)
          | combine({'config': matriarch_shown.stdout | from_json}) }}
      vars:
        matriarch_servers: "{{ matriarch_installed | rejectattr('witness') | map(attribute='host') | list }}"
        matriarch_own_keys: "{{ dict(matriarch_servers | zip(matriarch_servers | map('extract', hostvars, ['matriarch_local', 'hba_keys']))) }}"
      no_log: true

    - name: Check the access rules
      ansible.builtin.assert:
        that: matriarch_hba.problems | length == 0
        fail_msg: "{{ matriarch_hba.problems }}"
        quiet: true

- name: Change the access rules
  ansible.builtin.include_tasks: access-apply.yml
  when: hostvars[matriarch_command_host].matriarch_hba.differs
