---
# Runs on the application hosts, after the members have been set up.
- name: Ask the cluster for the files and the connection string
  delegate_to: "{{ matriarch_source_host }}"
  run_once: true # noqa: run-once[task]
  block:
    - name: Read HAProxy's configuration
      ansible.builtin.command: matriarch print-config haproxy
      register: matriarch_haproxy
      changed_when: false

    - name: Read the CA's certificate
      ansible.builtin.slurp:
        src: /etc/matriarch/ca.crt
      register: matriarch_ca

    - name: Read the members' roles
      ansible.builtin.command: matriarch list --format json
      register: matriarch_roles
      changed_when: false

    - name: Read the connection string
      ansible.builtin.command:
        argv: "{{ ['matriarch', 'dsn', '--route', matriarch_route] + matriarch_dsn_options }}"
      vars:
        matriarch_route: >-
          {{ 'read' if 'Standby Leader' in matriarch_roles.stdout | from_json | map(attribute='Role') else 'direct' }}
      register: matriarch_dsn
      changed_when: false

- name: Look for a configuration of HAProxy that serves something else
  ansible.builtin.command:
    argv: [grep, -sE, '^[[:space:]]*(listen|frontend)[[:space:]]|^# Written by Ansible', /etc/haproxy/haproxy.cfg]
  register: matriarch_found
  changed_when: false
  failed_when: matriarch_found.rc not in [0, 1, 2]

- name: Check that the configuration may be replaced
  ansible.builtin.assert:
    that: matriarch_found.stdout == '' or matriarch_haproxy_mark in matriarch_found.stdout_lines or matriarch_haproxy_force | bool
    fail_msg: >-
      /etc/haproxy/haproxy.cfg was not written by this role for this cluster, and was left unchanged.
      To replace it and keep a copy, set matriarch_haproxy_force. Otherwise remove the host from the group.
    quiet: true

- name: Install HAProxy
  ansible.builtin.package:
    name: haproxy

- name: Install the CA's certificate
  ansible.builtin.copy:
    content: "{{ matriarch_ca.content | b64decode }}"
    dest: /etc/haproxy/ca.crt
    mode: "0644"
    backup: true

# The members see only HAProxy's address, so pg_hba admits every client that reaches its ports.
- name: Install HAProxy's configuration
  ansible.builtin.copy:
    content: |
      {{ matriarch_haproxy_mark }}
      {{ matriarch_haproxy.stdout | regex_replace('(?m)(?<=^    bind )127[.]0[.]0[.]1(?=:500)', matriarch_haproxy_address) }}
    dest: /etc/haproxy/haproxy.cfg
    mode: "0644"
    backup: true
    validate: /usr/sbin/haproxy -c -f %s
  register: matriarch_routes

# A reload also starts a service that is stopped.
- name: Start or reload HAProxy
  ansible.builtin.systemd:
    name: haproxy
    enabled: true
    state: "{{ 'reloaded' if matriarch_routes.changed else 'started' }}"

- name: Show the connection string for the applications
  ansible.builtin.debug:
    msg: "{{ matriarch_dsn.stdout_lines + matriarch_dsn.stderr_lines }}"
  run_once: true # noqa: run-once[task]
