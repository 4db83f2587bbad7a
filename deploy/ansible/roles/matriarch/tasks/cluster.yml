---
- name: Create the files of a new cluster
  ansible.builtin.include_tasks: generate.yml
  vars:
    matriarch_arguments: >-
      {{ ['init', matriarch_cluster] + matriarch_members | map(attribute='arguments') | flatten
      + matriarch_init_options + matriarch_first_clients + ['--dir', matriarch_output] }}
    # By default init admits the members' subnets, by a line that matriarch_access would have to mark absent.
    matriarch_first_clients: "{{ [] if matriarch_access is none else ['--clients', '127.0.0.1/32'] }}"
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

# In check mode the hosts still have the previous packages.
- name: Set up backups, PgBouncer and the virtual IP (matriarch_install_force confirms changes)
  ansible.builtin.command:
    argv: "{{ ['matriarch', 'install'] + (['--dry-run'] if ansible_check_mode else ['--force'] if matriarch_install_force | bool else []) }}"
    stdin: "n"
  register: matriarch_host
  check_mode: false
  changed_when: "'  - ' in matriarch_host.stdout"
  when: matriarch_member.installed and not (ansible_check_mode and (matriarch_copied is changed or matriarch_server is changed))

- name: Show the changes to the host
  ansible.builtin.debug:
    msg: "{{ matriarch_host.stdout_lines }}"
  when: "'  - ' in matriarch_host.stdout | default('')"

- name: Admit the new hosts
  ansible.builtin.include_tasks: generate.yml
  vars:
    matriarch_arguments: "{{ ['member', 'add'] + matriarch_new.arguments + ['--dir', matriarch_output] }}"
    matriarch_inputs: [ca.crt, ca.key]
    matriarch_needs_key: false
  loop: "{{ matriarch_uninstalled if inventory_hostname == matriarch_command_host and not ansible_check_mode else [] }}"
  loop_control:
    loop_var: matriarch_new
    label: "{{ matriarch_new.name }}"

- name: Plan the addition
  ansible.builtin.debug:
    msg: The next run adds the member {{ matriarch_member.name }}.
  changed_when: true
  when: ansible_check_mode and not matriarch_member.installed

- name: Start the new members
  ansible.builtin.include_tasks: start.yml
  when: not (matriarch_member.installed or ansible_check_mode)

# Such a member cannot lead, and can keep the cluster from printing HAProxy's file.
- name: Remove the absent members whose agents are down
  ansible.builtin.include_tasks: absent.yml
  vars:
    matriarch_agents_run: false
  when: inventory_hostname == matriarch_command_host and matriarch_absent | length > 0
