---
# Runs on the application hosts, after the members have been set up.
- name: Set up HAProxy, unless this run has done so for the current members
  ansible.builtin.include_tasks: haproxy.yml
  when: matriarch_routes_stale | default(true)

- name: Ask the cluster for the connection string
  run_once: true # noqa: run-once[task]
  when: not ansible_check_mode
  block:
    - name: Read the members' roles
      ansible.builtin.command: matriarch list --format json
      delegate_to: "{{ matriarch_source_host }}"
      register: matriarch_topology
      changed_when: false

    - name: Read the connection string
      ansible.builtin.command:
        argv: "{{ ['matriarch', 'dsn', '--route', matriarch_route] + matriarch_dsn_options }}"
      delegate_to: "{{ matriarch_source_host }}"
      vars:
        matriarch_route: >-
          {{ 'read' if 'Standby Leader' in matriarch_topology.stdout | from_json | map(attribute='Role') else 'direct' }}
      register: matriarch_dsn
      changed_when: false

    - name: Show the connection string for the applications
      ansible.builtin.debug:
        msg: "{{ matriarch_dsn.stdout_lines + matriarch_dsn.stderr_lines }}"
