---
# Removes the member matriarch_leaver, whose row of "matriarch list" is matriarch_row. Its data stays.
- name: Look for the member on its host
  ansible.builtin.command:
    argv: [grep, -Ex, "name: ['\"]?{{ matriarch_leaver.name | replace('.', '[.]') }}['\"]?", /etc/matriarch/matriarch.yml]
  delegate_to: "{{ matriarch_leaver.host }}"
  register: matriarch_on_host
  check_mode: false
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false

# The command refuses only when the member has been stopped, which could already be an outage.
- name: Check that the running member can be removed
  ansible.builtin.assert:
    that: matriarch_problems | length == 0
    fail_msg: "{{ matriarch_leaver.name }} was not removed. {{ matriarch_problems | first | default('') }}"
    quiet: true
  when: matriarch_agents_run
  vars:
    matriarch_clients: "{{ groups[matriarch_client_group] | default([]) }}"
    matriarch_problems: "{{ matriarch_checks | selectattr('found') | map(attribute='text') | list }}"
    matriarch_checks:
      - found: "{{ matriarch_on_host.rc | default(1) != 0 }}"
        text: Its agent runs, but {{ matriarch_leaver.host }} is unreachable or does not have this member. Restore the access, or power the host off.
      - found: "{{ matriarch_present | length < 2 }}"
        text: The remaining member would have no majority. Add a host first.
      - found: "{{ matriarch_clients | map('extract', hostvars, 'matriarch_routed') | select('defined') | list | length < matriarch_clients | length }}"
        text: This run has not updated HAProxy on all hosts of "{{ matriarch_client_group }}". Run site.yml without --limit.

- name: Plan the removal
  ansible.builtin.debug:
    msg: >-
      The next run {{ 'switches over, and ' if matriarch_row.Role is search('Leader') else '' }}removes the member {{ matriarch_leaver.name }}.
  changed_when: true
  when: ansible_check_mode

- name: Remove the member
  when: not ansible_check_mode
  block:
    - name: Wait until all remaining members vote and replicate
      ansible.builtin.command: matriarch list --format json
      register: matriarch_remaining
      changed_when: false
      vars:
        matriarch_now: >-
          {{ matriarch_remaining.stdout | default('[]', true) | from_json
          | selectattr('Member', 'in', matriarch_members | map(attribute='name') | list) | list }}
        matriarch_servers: "{{ matriarch_now | selectattr('Member', 'in', matriarch_members | rejectattr('witness') | map(attribute='name') | list) | list }}"
      until: >-
        matriarch_remaining is success and matriarch_now | rejectattr('State', 'eq', 'not heard') | list | length == matriarch_members | length
        and matriarch_servers | rejectattr('Role', 'search', 'Leader') | rejectattr('State', 'eq', 'streaming') | list | length == 0
        and matriarch_now | map(attribute='Conditions', default=[]) | flatten
        | selectattr('code', 'in', ['no_vote', 'no_leader', 'paused']) | list | length == 0
      retries: "{{ matriarch_timeout | int // 5 }}"
      delay: 5

    - name: Move the leader away
      when: >-
        matriarch_remaining.stdout | from_json | selectattr('Member', 'eq', matriarch_leaver.name)
        | selectattr('Role', 'search', 'Leader') | list | length > 0
      block:
        # With --force, the switchover would only warn of a loss.
        - name: Check that a switchover loses nothing; otherwise switch over yourself
          ansible.builtin.command:
            argv: [matriarch, maintenance, "{{ matriarch_leaver.name }}", check, --timeout, "120"]
          changed_when: false

        - name: Switch over
          ansible.builtin.command:
            argv: [matriarch, switchover, --force, --leader, "{{ matriarch_leaver.name }}"]
          changed_when: true

    # In strict mode this refuses the last standby.
    - name: Let the clients and the commits leave the member
      ansible.builtin.command:
        argv: [matriarch, maintenance, "{{ matriarch_leaver.name }}", "on", --drain, --timeout, "{{ matriarch_timeout }}"]
      changed_when: true
      when: matriarch_agents_run and matriarch_row.Host | length > 0

    - name: Stop the services on its host
      ansible.builtin.include_tasks: stop.yml
      when: matriarch_on_host.rc | default(1) == 0

    # The command only warns if it cannot change pg_hba or revoke the certificates.
    - name: Run matriarch member remove; after a warning, repeat that command yourself
      ansible.builtin.command:
        argv: [matriarch, member, remove, --force, "{{ matriarch_leaver.name }}"]
      register: matriarch_removal
      changed_when: true
      failed_when: "matriarch_removal.rc != 0 or 'warning: could not' in matriarch_removal.stderr"

    - name: Show its report
      ansible.builtin.debug:
        msg: "{{ matriarch_removal.stdout_lines + matriarch_removal.stderr_lines }}"

    # A later host of this name would be installed from them.
    - name: Remove its revoked files from the controller
      ansible.builtin.file:
        path: "{{ matriarch_directory }}/{{ matriarch_leaver.name }}/{{ item }}"
        state: absent
      loop: [matriarch.yml, member.crt, member.key]
      delegate_to: localhost
      vars:
        ansible_become: false

- name: Note that HAProxy's file is out of date
  ansible.builtin.set_fact:
    matriarch_routes_stale: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ groups[matriarch_client_group] | default([]) }}"
