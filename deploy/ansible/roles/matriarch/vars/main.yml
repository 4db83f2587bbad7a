---
matriarch_members: "{{ groups[matriarch_group] | map('extract', hostvars, 'matriarch_member') | list }}"
matriarch_installed: "{{ matriarch_members | selectattr('installed') | list }}"
matriarch_uninstalled: "{{ matriarch_members | rejectattr('installed') | list }}"
# The host that runs the commands for the whole cluster.
matriarch_command_host: "{{ ((matriarch_installed + matriarch_members) | rejectattr('witness') | first).host }}"
# In memory, because it holds keys and passwords for a moment.
matriarch_staging: /run/matriarch-ansible
matriarch_package_copy: "/var/cache/matriarch-ansible/matriarch{{ matriarch_package | splitext | last }}"
matriarch_folder: "{{ matriarch_directory }}/{{ matriarch_member.name }}"
