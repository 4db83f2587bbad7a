---
matriarch_members: "{{ groups[matriarch_group] | map('extract', hostvars, 'matriarch_member') | list }}"
matriarch_installed: "{{ matriarch_members | selectattr('installed') | list }}"
matriarch_uninstalled: "{{ matriarch_members | rejectattr('installed') | list }}"
# The host that runs the commands for the whole cluster.
matriarch_command_host: "{{ ((matriarch_installed + matriarch_members) | rejectattr('witness') | first).host }}"
matriarch_option_names: "{{ matriarch_init_options | map('string') | map('regex_replace', '=.*', '') | list }}"
# In memory, because it holds keys and passwords for a moment.
matriarch_staging: /run/matriarch-ansible
matriarch_package_copy: "/var/cache/matriarch-ansible/matriarch{{ matriarch_package | splitext | last }}"
matriarch_folder: "{{ matriarch_directory }}/{{ matriarch_member.name }}"
# The member that prints the files for the application hosts.
matriarch_source_host: "{{ groups[matriarch_group] | first }}"
matriarch_haproxy_mark: "# Written by Ansible for the Matriarch cluster {{ hostvars[matriarch_source_host].matriarch_cluster | default(matriarch_cluster) }}."
