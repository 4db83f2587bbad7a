---
# Nothing here undoes a step after a failure: a host that is patched in part stays in maintenance mode until the next run.
- name: Wait until the cluster can spare the member
  ansible.builtin.command:
    argv: "{{ matriarch_patch_check }}"
  changed_when: false

- name: Move the leader to a patched host
  when: matriarch_patch.leads
  block:
    # --candidate would accept another collation.
    - name: Switch over
      ansible.builtin.command:
        argv: [matriarch, switchover, --force, --leader, "{{ matriarch_name }}"]
      changed_when: true

    - name: Wait until the former leader has rejoined
      ansible.builtin.command:
        argv: "{{ matriarch_patch_check }}"
      changed_when: false

- name: Take the member out of service
  when: not matriarch_witness | bool
  block:
    - name: Mark the maintenance mode as the playbook's
      ansible.builtin.copy:
        dest: "{{ matriarch_patch_mark }}"
        content: "patch.yml has put this member into maintenance mode. Its next run continues here.\n"
        mode: "0644"

    # Before the upgrade, since PgBouncer's package restarts it.
    - name: Begin the maintenance mode, and drain PgBouncer
      ansible.builtin.command:
        argv: [matriarch, maintenance, "{{ matriarch_name }}", "on", --drain, --timeout, "{{ matriarch_timeout }}"]
      changed_when: true

    - name: Wait until another standby is synchronous
      ansible.builtin.command:
        argv: "{{ matriarch_patch_check }}"
      changed_when: false

- name: Install the upgrades
  ansible.builtin.script:
    cmd: patch-host install
    executable: /bin/bash
  register: matriarch_patch_installed
  changed_when: matriarch_patch.work | select('match', 'upgrade ') | list | length > 0

- name: Reboot
  when: matriarch_patch_reboots
  block:
    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: "{{ matriarch_timeout }}"

    # Unlike the systemd module, the command also waits for a unit that is already starting.
    - name: Wait for the agent # noqa: command-instead-of-module
      ansible.builtin.command: systemctl start matriarch
      changed_when: false

    - name: Wait until the agent has joined the others
      ansible.builtin.command:
        argv: "{{ matriarch_patch_check }}"
      changed_when: false

- name: Restart what runs replaced files
  ansible.builtin.command:
    argv: "{{ matriarch_restarts[item] }}"
  vars:
    matriarch_restarts:
      agent: [matriarch, restart-agent, --force, "{{ matriarch_name }}"]
      postgresql: [matriarch, restart, --force, --role, replica, --timeout, "{{ matriarch_timeout }}", "{{ matriarch_name }}"]
      pgbouncer: [systemctl, try-restart, pgbouncer]
  loop: [agent, postgresql, pgbouncer]
  when: not matriarch_patch_reboots and 'restart ' ~ item in matriarch_patch_installed.stdout_lines
  changed_when: true

- name: Return the member to service
  when: not matriarch_witness | bool
  block:
    # After a reboot, only this starts PostgreSQL.
    - name: End the maintenance mode
      ansible.builtin.command:
        argv: [matriarch, maintenance, "{{ matriarch_name }}", "off", --timeout, "{{ matriarch_timeout }}"]
      changed_when: true

    - name: Remove the mark
      ansible.builtin.file:
        path: "{{ matriarch_patch_mark }}"
        state: absent

- name: Wait until the cluster is healthy again
  ansible.builtin.command:
    argv: "{{ matriarch_patch_check }}"
  changed_when: false
