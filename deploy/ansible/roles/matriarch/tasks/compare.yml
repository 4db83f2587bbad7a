---
# Refuses an inventory that contradicts the cluster, before the agent of a former member is started.
# Otherwise the new hosts could become a second, empty cluster.
- name: Check that a member stays
  ansible.builtin.fail:
    msg: No host that stays has a member with data. First add the new hosts, and mark the old ones as absent in a later run.
  run_once: true # noqa: run-once[task]
  when: matriarch_absent | length > 0 and matriarch_installed | rejectattr('witness') | list | length == 0

- name: Ask the agents for the members
  ansible.builtin.command: matriarch list --format json
  register: matriarch_listed
  check_mode: false
  changed_when: false
  # All agents may be stopped.
  failed_when: false
  when: matriarch_member.installed

- name: Compare the inventory with the members
  ansible.builtin.assert:
    that: matriarch_problems | length == 0
    fail_msg: "{{ matriarch_problems }}"
    quiet: true
  run_once: true # noqa: run-once[task]
  when: matriarch_answers | length > 0
  vars:
    matriarch_answers: "{{ matriarch_present | map('extract', hostvars, 'matriarch_listed') | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | list }}"
    matriarch_rows: "{{ matriarch_answers[0].stdout | from_json }}"
    matriarch_hosts: "{{ groups[matriarch_group] | map('extract', hostvars, 'matriarch_identity') | list }}"
    # With etcd, the list omits a member whose agent is stopped.
    matriarch_problems: >-
      {%- set problems = [] -%}
      {%- for row in matriarch_rows -%}
      {%- set host = matriarch_hosts | selectattr('name', 'eq', row.Member) | first | default(none) -%}
      {%- if host is none -%}
      {%- set _ = problems.append('The member ' ~ row.Member ~ ' is not in the inventory. Add its host. To remove it, set matriarch_state to absent.') -%}
      {%- elif row.Host and host.address not in [row.Host, row.Host.rpartition(':')[0].strip('[]')] -%}
      {%- set _ = problems.append('The member ' ~ row.Member ~ ' is at ' ~ row.Host ~ ', not at ' ~ host.address
      ~ '. Correct matriarch_address, give a new host a new name, or use "matriarch member set-address".') -%}
      {%- endif -%}
      {%- endfor -%}
      {%- for member in matriarch_installed if member.name not in matriarch_rows | map(attribute='Member')
      and not matriarch_option_names | select('match', '--etcd') | list -%}
      {%- set _ = problems.append(member.host ~ ' has the files of a member, but ' ~ member.name
      ~ ' is none. Remove the host from the inventory, or erase it to add it again.') -%}
      {%- endfor -%}
      {{ problems }}
