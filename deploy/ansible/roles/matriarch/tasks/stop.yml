---
# Stops matriarch_leaver for good.
- name: Look for the services that work for the member
  ansible.builtin.command:
    argv: >-
      {{ ['systemctl', 'list-unit-files', '--state=enabled', '--no-legend', 'matriarch-backup-*.timer']
      + (['pgbouncer.service'] if matriarch_installed | selectattr('pooled') | list else [])
      + (['prometheus-postgres-exporter.service'] if matriarch_exporter is not none else []) }}
  delegate_to: "{{ matriarch_leaver.host }}"
  register: matriarch_units
  changed_when: false
  failed_when: matriarch_units.stderr | length > 0

- name: Stop and disable them
  ansible.builtin.command:
    argv: "{{ ['systemctl', 'disable', '--now'] + matriarch_units.stdout_lines | map('split') | map('first') | list }}"
  delegate_to: "{{ matriarch_leaver.host }}"
  changed_when: true
  when: matriarch_units.stdout_lines | length > 0

# In maintenance mode, PostgreSQL would outlive its agent.
- name: End the maintenance mode
  ansible.builtin.command:
    argv: [matriarch, maintenance, "{{ matriarch_leaver.name }}", "off", --timeout, "{{ matriarch_timeout }}"]
  changed_when: true
  when: matriarch_agents_run and matriarch_row.Host | length > 0

- name: Stop and disable the agent, and with it PostgreSQL
  ansible.builtin.systemd:
    name: matriarch
    enabled: false
    state: stopped
  delegate_to: "{{ matriarch_leaver.host }}"
