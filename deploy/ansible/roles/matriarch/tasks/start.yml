---
- name: Install the member's folder
  ansible.builtin.include_tasks: install.yml
  when: not matriarch_member.installed and (matriarch_folder ~ '/matriarch.yml') is exists and not ansible_check_mode

# any_errors_fatal misses a failure in a block with "always".
- name: Check that no host has failed
  ansible.builtin.fail:
    msg: Another host has failed. Correct its error, and run the playbook again.
  when: matriarch_present | difference(ansible_play_hosts) | length > 0

- name: Check that the hosts belong to this cluster
  ansible.builtin.fail:
    msg: >-
      {{ matriarch_directory }} belongs to a cluster that is installed on none of these hosts.
      Check the inventory. To create a new, empty cluster, move that directory away.
  when: matriarch_installed | length == 0

- name: Start the member
  when: matriarch_member.installed
  block:
    # Its passwords and member list become outdated, and empty hosts would bootstrap a second cluster from it.
    - name: Remove the installed configuration file from the controller
      ansible.builtin.file:
        path: "{{ matriarch_folder }}/matriarch.yml"
        state: absent
      delegate_to: localhost
      vars:
        ansible_become: false

    - name: Start the agent
      ansible.builtin.systemd:
        name: matriarch
        enabled: true
        state: started

    - name: Wait until the member is running, which can include a base backup
      ansible.builtin.command: matriarch list --format json
      register: matriarch_list
      changed_when: false
      until: >-
        matriarch_list is success and (matriarch_member.witness or matriarch_list.stdout | from_json
        | selectattr('Member', 'eq', matriarch_member.name)
        | selectattr('State', 'in', ['running', 'streaming', 'in archive recovery']) | list | length > 0)
      retries: "{{ matriarch_timeout | int // 5 }}"
      delay: 5
      when: not ansible_check_mode
