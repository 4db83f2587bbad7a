---
- name: Show the new list of access rules
  ansible.builtin.debug:
    msg: "{{ matriarch_hba.config | matriarch_difference(matriarch_hba.lines) }}"
  changed_when: ansible_check_mode
  when: inventory_hostname == matriarch_command_host

- name: List the connected clients
  when: matriarch_local.reachable | default(false)
  check_mode: false
  become: true
  become_user: postgres
  vars:
    ansible_become_user: postgres
    ansible_pipelining: true
  block:
    # A physical replication connection has no database. pg_has_role would put a superuser into every group, unlike pg_hba.
    - name: List the clients of PostgreSQL
      community.postgresql.postgresql_query:
        login_db: postgres
        connect_params: "{{ matriarch_session }}"
        query: >-
          SELECT DISTINCT usename AS user, datname AS database, host(client_addr) AS address,
            coalesce(ssl, false) AS ssl, coalesce(encrypted, false) AS gss,
            coalesce(starts_with(rolpassword, 'SCRAM-SHA-256$'), false) AS scram,
            ARRAY(WITH RECURSIVE granted (id) AS (SELECT usesysid UNION SELECT roleid FROM pg_auth_members JOIN granted ON member = id)
              SELECT rolname::text FROM pg_roles JOIN granted ON oid = id) AS groups
          FROM pg_stat_activity JOIN pg_authid ON oid = usesysid LEFT JOIN pg_stat_ssl USING (pid) LEFT JOIN pg_stat_gssapi USING (pid)
          WHERE backend_type IN ('client backend', 'walsender') AND client_port IS NOT NULL
      register: matriarch_direct
      changed_when: false

    - name: List the clients of PgBouncer
      community.postgresql.postgresql_query:
        login_db: pgbouncer
        connect_params: "{{ item }}"
        query: [SHOW CLIENTS, SHOW DATABASES]
        autocommit: true
      loop: "{{ hostvars[matriarch_command_host].matriarch_hba.config | matriarch_pooler_sockets(matriarch_local.pgbouncer) }}"
      register: matriarch_pooled
      changed_when: false

- name: Write the list
  when: inventory_hostname == matriarch_command_host
  block:
    - name: Look for clients that the list would refuse
      ansible.builtin.set_fact:
        matriarch_refused: >-
          {{ matriarch_hba.config | matriarch_refused_clients(matriarch_hba.lines, matriarch_access,
          matriarch_present | map('extract', hostvars, 'matriarch_direct') | map(attribute='query_result', default=[]) | flatten
          + matriarch_present | map('extract', hostvars, 'matriarch_pooled') | map(attribute='results', default=[]) | flatten
          | selectattr('query_all_results', 'defined') | map(attribute='query_all_results') | map('matriarch_pooled_clients') | flatten) }}

    - name: Check that the connected clients can log in again
      ansible.builtin.assert:
        that: matriarch_refused.problems | length == 0
        fail_msg: "{{ matriarch_refused.problems }}"
        quiet: true

    - name: Show the clients whose lines are absent
      ansible.builtin.debug:
        msg: "{{ matriarch_refused.accepted }}"
      when: matriarch_refused.accepted | length > 0

    - name: Read the lines in force again
      ansible.builtin.import_tasks: access-read.yml
      when: not ansible_check_mode

    - name: Check that nobody else has changed them
      ansible.builtin.assert:
        that: matriarch_shown.stdout | from_json | matriarch_hba_lists == matriarch_hba.config | matriarch_hba_lists
        fail_msg: postgresql.pg_hba was changed during the run. Run the playbook again.
        quiet: true
      when: not ansible_check_mode

    # Without no_log, the input would also go to the host's journal.
    - name: Apply the access rules
      ansible.builtin.command:
        cmd: matriarch edit-config --force --quiet --apply -
        stdin: "{{ {'postgresql': {'pg_hba': matriarch_hba.lines}} | to_json(ensure_ascii=false) }}"
      register: matriarch_applied
      changed_when: matriarch_applied.rc == 0
      failed_when: false
      no_log: true
      when: not ansible_check_mode

    - name: Show the cluster's answer, with any warnings
      ansible.builtin.debug:
        msg: "{{ (matriarch_applied.stdout_lines + matriarch_applied.stderr_lines) | map('matriarch_hidden') | list }}"
      failed_when: matriarch_applied.rc != 0
      when: not ansible_check_mode
