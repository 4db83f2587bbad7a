---
- name: Create the files of a new cluster
  ansible.builtin.include_tasks: generate.yml
  vars:
    matriarch_arguments: >-
      {{ ['init', matriarch_cluster] + matriarch_members | map(attribute='arguments') | flatten + matriarch_init_options }}
    matriarch_inputs: []
    matriarch_needs_key: >-
      {{ '--backup' in matriarch_option_names
      and matriarch_option_names | intersect(['--no-secure', '--from-backup', '--backup-key-file']) | length == 0 }}
  when:
    - inventory_hostname == matriarch_command_host
    - matriarch_installed | length == 0
    - (matriarch_directory ~ '/ca.key') is not exists

- name: Start the members
  ansible.builtin.import_tasks: start.yml

- name: Upgrade and configure the cluster
  ansible.builtin.include_tasks: update.yml
  when: inventory_hostname == matriarch_command_host

- name: Set up backups, PgBouncer and the virtual IP (matriarch_install_force confirms changes)
  ansible.builtin.command:
    argv: "{{ ['matriarch', 'install'] + (['--force'] if matriarch_install_force | bool else []) }}"
    stdin: "n"
  register: matriarch_host
  changed_when: "'  - ' in matriarch_host.stdout"
  when: matriarch_member.installed

- name: Admit the new hosts
  ansible.builtin.include_tasks: generate.yml
  vars:
    matriarch_arguments: "{{ ['member', 'add'] + matriarch_new.arguments }}"
    matriarch_inputs: [ca.crt, ca.key]
    matriarch_needs_key: false
  loop: "{{ matriarch_uninstalled if inventory_hostname == matriarch_command_host else [] }}"
  loop_control:
    loop_var: matriarch_new

- name: Start the new members
  ansible.builtin.include_tasks: start.yml
  when: not matriarch_member.installed

- name: Complete the first backup
  when: inventory_hostname == matriarch_command_host
  block:
    - name: Look for a backup
      ansible.builtin.command: matriarch list
      register: matriarch_status
      changed_when: false

    # The leader starts it by itself. This follows it, and reports why it fails.
    - name: Wait for the backup
      ansible.builtin.command: matriarch backup
      when: "matriarch_status.stdout is search('Last good backup: (none|unknown)')"
      changed_when: true

- name: Check the cluster
  ansible.builtin.command: matriarch doctor
  register: matriarch_doctor
  changed_when: false
  until: matriarch_doctor is success
  retries: 3
  when: inventory_hostname == matriarch_command_host
