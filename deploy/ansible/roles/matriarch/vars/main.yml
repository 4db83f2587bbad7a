---
# The inventory names of the hosts that are not absent, and of those that are.
matriarch_present: "{{ groups[matriarch_group] | reject('in', matriarch_absent) | list }}"
matriarch_absent: >-
  {{ groups[matriarch_group] | zip(groups[matriarch_group] | map('extract', hostvars, 'matriarch_state') | map('default', 'present'))
  | selectattr('1', 'eq', 'absent') | map('first') | list }}
matriarch_members: "{{ matriarch_present | map('extract', hostvars, 'matriarch_member') | list }}"
matriarch_installed: "{{ matriarch_members | selectattr('installed') | list }}"
matriarch_uninstalled: "{{ matriarch_members | rejectattr('installed') | list }}"
# The host that runs the commands for the whole cluster.
matriarch_command_host: "{{ ((matriarch_installed + matriarch_members) | rejectattr('witness') | first).host }}"
matriarch_option_names: "{{ matriarch_init_options | map('string') | map('regex_replace', '=.*', '') | list }}"
# In memory, because it holds keys and passwords for a moment.
matriarch_staging: /run/matriarch-ansible
matriarch_output: "{{ matriarch_staging }}/cluster"
matriarch_package_copy: "/var/cache/matriarch-ansible/matriarch{{ matriarch_package | splitext | last }}"
matriarch_folder: "{{ matriarch_directory }}/{{ matriarch_member.name }}"
# A monthly run has two chances before the agents warn.
matriarch_renewal_days: 90
# The member that prints the files for the application hosts. A run that is limited to them knows nothing of the members.
matriarch_source_host: >-
  {{ (matriarch_present | map('extract', hostvars, 'matriarch_member') | select('defined') | selectattr('installed') | map(attribute='host') | list
  + matriarch_present) | first }}
matriarch_haproxy_mark: "# Written by Ansible for the Matriarch cluster {{ hostvars[matriarch_source_host].matriarch_cluster | default(matriarch_cluster) }}."

# For connect_params, after tasks/session.yml. The second fails if the leader has changed.
matriarch_session: "{{ matriarch_local | matriarch_connect_params }}"
matriarch_leader_session: "{{ matriarch_session | combine({'target_session_attrs': 'read-write'}) }}"
# In check mode the leader can be absent, and then runs no tasks itself.
matriarch_catalog_host: "{{ matriarch_leader_host if matriarch_leader_host in matriarch_present else matriarch_command_host }}"
matriarch_exporter_role: matriarch_exporter
matriarch_exporter_host: "{{ matriarch_exporter_address | trim('[]') }}"
matriarch_exporter_endpoint: "{{ '[' ~ matriarch_exporter_host ~ ']' if ':' in matriarch_exporter_host else matriarch_exporter_host }}:9187"

# For patch.yml: the hosts' work, in its order.
matriarch_patch_round: "{{ matriarch_present | map('extract', hostvars, 'matriarch_patch') | select('defined') | sort(attribute='turn') }}"
matriarch_patch_check: [matriarch, maintenance, "{{ matriarch_name }}", check, --timeout, "{{ matriarch_timeout }}"]
matriarch_patch_reboots: "{{ matriarch_patch_installed.stdout_lines | select('match', 'reboot ') | list | length > 0 }}"
matriarch_patch_mark: /var/lib/matriarch-patching
