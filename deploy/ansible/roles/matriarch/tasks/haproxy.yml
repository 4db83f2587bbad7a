---
# Runs on the application hosts, after the members have been started.
- name: End the check of a cluster that is only planned
  ansible.builtin.meta: end_host
  when: not hostvars[matriarch_source_host].matriarch_member.installed | default(true)

- name: Ask the cluster for the files
  delegate_to: "{{ matriarch_source_host }}"
  run_once: true # noqa: run-once[task]
  check_mode: false
  block:
    - name: Read HAProxy's configuration
      ansible.builtin.command: matriarch print-config haproxy
      register: matriarch_haproxy
      changed_when: false

    - name: Read the CA's certificate
      ansible.builtin.slurp:
        src: /etc/matriarch/ca.crt
      register: matriarch_ca

- name: Look for a configuration of HAProxy that serves something else
  ansible.builtin.command:
    argv: [grep, -sE, '^[[:space:]]*(listen|frontend)[[:space:]]|^# Written by Ansible', /etc/haproxy/haproxy.cfg]
  register: matriarch_found
  check_mode: false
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
  register: matriarch_haproxy_package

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
  when: not (ansible_check_mode and matriarch_haproxy_package is changed)

- name: Plan the update for other members
  ansible.builtin.debug:
    msg: The next run updates HAProxy for the changed members, and reloads it, which ends its sessions.
  changed_when: true
  when: ansible_check_mode and (matriarch_routes_stale | default(false) or matriarch_planned | length > 0)
  vars:
    matriarch_planned: >-
      {{ matriarch_present | map('extract', hostvars, 'matriarch_member') | select('defined') | rejectattr('installed') | rejectattr('witness') | list }}

- name: Note that HAProxy knows the members
  ansible.builtin.set_fact:
    matriarch_routed: true
    matriarch_routes_stale: false
