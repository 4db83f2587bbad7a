---
- name: Prepare the sessions
  ansible.builtin.import_tasks: session.yml

- name: Read the roles, databases and extensions
  community.postgresql.postgresql_query:
    login_db: postgres
    connect_params: "{{ matriarch_session }}"
    # Of a verifier, only the iteration count and the salt are read. Every client that tries to log in learns them.
    query: >-
      SELECT (SELECT json_object_agg(rolname, substring(rolpassword FROM '^SCRAM-SHA-256[$]([^$]+)')) FROM pg_authid) AS roles,
        (SELECT json_object_agg(datname, pg_get_userbyid(datdba)) FROM pg_database) AS databases,
        (SELECT json_object_agg(name, schema) FROM pg_available_extensions JOIN pg_available_extension_versions USING (name)
          WHERE version = default_version) AS extensions,
        coalesce(current_setting('scram_iterations', true)::int, 4096) AS iterations
  become: true
  become_user: postgres
  vars:
    ansible_become_user: postgres
    ansible_pipelining: true
  register: matriarch_catalog
  changed_when: false
  when: matriarch_local.reachable | default(false)

- name: Plan the comparison of the roles and databases
  ansible.builtin.debug:
    msg: >-
      The next run sets up the roles {{ matriarch_wanted.roles | map(attribute='name') | list }} and the databases
      {{ matriarch_wanted.databases | map(attribute='name') | list }}. They cannot be compared
      before python3-psycopg2 is installed.
  changed_when: true
  when: inventory_hostname == matriarch_catalog_host and matriarch_catalog is skipped

# Pipelining keeps the verifiers out of temporary files.
- name: Change the catalog on the leader
  when: inventory_hostname == matriarch_catalog_host and matriarch_catalog is not skipped
  delegate_to: "{{ matriarch_leader_host }}"
  # A commit that waits for a synchronous standby has no other limit.
  timeout: "{{ matriarch_timeout }}"
  become: true
  become_user: postgres
  vars:
    ansible_become_user: postgres
    ansible_pipelining: true
  block:
    - name: Plan the changes to the catalog
      ansible.builtin.set_fact:
        matriarch_changes: >-
          {{ matriarch_wanted | matriarch_catalog_plan([matriarch_local.superuser, matriarch_exporter_role] + matriarch_local.agent_roles,
          matriarch_catalog.query_result[0], matriarch_available, ansible_check_mode) }}
      vars:
        matriarch_readers: >-
          {{ matriarch_present | zip(matriarch_present | map('extract', hostvars, 'matriarch_catalog')) | selectattr('1.query_result', 'defined') | list }}
        matriarch_available: "{{ dict(matriarch_readers | map('first') | zip(matriarch_readers | map(attribute='1.query_result.0.extensions'))) }}"

    - name: Check the changes to the catalog
      ansible.builtin.assert:
        that: matriarch_changes.problems | length == 0
        fail_msg: "{{ matriarch_changes.problems }}"
        quiet: true

    # A module call for each role would take an hour for 2,000 of them. A digest helps to guess a password, as a verifier does.
    - name: Read the digests of the verifiers
      community.postgresql.postgresql_query:
        login_db: postgres
        connect_params: "{{ matriarch_session }}"
        query: SELECT json_object_agg(rolname, encode(sha256(convert_to(rolpassword, 'UTF8')), 'hex')) AS roles FROM pg_authid
      register: matriarch_digests
      changed_when: false
      no_log: true

    - name: Find the roles that differ
      ansible.builtin.set_fact:
        matriarch_verifiers: >-
          {{ (matriarch_roles or []) | selectattr('name', 'in', matriarch_wanted.roles | map(attribute='name') | list)
          | matriarch_changed_roles(matriarch_catalog.query_result[0], matriarch_digests.query_result[0].roles) }}
      no_log: true

    # The items are only names, because Ansible prints them.
    - name: Create the roles, and set their passwords
      community.postgresql.postgresql_user:
        name: "{{ item }}"
        password: "{{ matriarch_verifiers[item] | default(omit, true) }}"
        login_db: postgres
        connect_params: "{{ matriarch_leader_session }}"
      loop: "{{ matriarch_verifiers | list }}"

    - name: Create the databases, and set their owners
      community.postgresql.postgresql_db:
        name: "{{ item.name }}"
        owner: "{{ item.owner }}"
        connect_params: "{{ matriarch_leader_session }}"
      loop: "{{ matriarch_changes.databases }}"

    - name: Create and drop the extensions; a library that must be preloaded needs a restart first
      community.postgresql.postgresql_ext:
        name: "{{ item.name }}"
        state: "{{ item.state }}"
        schema: "{{ item.schema | default(omit) }}"
        login_db: "{{ item.database }}"
        connect_params: "{{ matriarch_leader_session }}"
      loop: "{{ matriarch_changes.extensions }}"

    - name: Plan the other extensions
      ansible.builtin.debug:
        msg: "{{ matriarch_changes.pending }}"
      changed_when: true
      when: matriarch_changes.pending | length > 0

    - name: Drop the absent databases, which must have no sessions
      community.postgresql.postgresql_db:
        name: "{{ item }}"
        state: absent
        connect_params: "{{ matriarch_leader_session }}"
      loop: "{{ matriarch_changes.dropped_databases }}"

    - name: Drop the absent roles, which must have no objects or privileges
      community.postgresql.postgresql_user:
        name: "{{ item }}"
        state: absent
        login_db: postgres
        connect_params: "{{ matriarch_leader_session }}"
      loop: "{{ matriarch_changes.dropped_roles }}"
