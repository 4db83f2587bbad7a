---
- name: Prepare the sessions
  ansible.builtin.import_tasks: session.yml

# A standby cluster has no leader's host, and gets the role from its source.
- name: Set up the exporter's role on the leader
  when: inventory_hostname == matriarch_leader_host and matriarch_local.reachable
  timeout: "{{ matriarch_timeout }}"
  become: true
  become_user: postgres
  vars:
    ansible_become_user: postgres
    ansible_pipelining: true
  block:
    # Without a password, it can log in only as the system user of its name. Slow scrapes must not use up the connections.
    - name: Create the exporter's role
      community.postgresql.postgresql_user:
        name: "{{ matriarch_exporter_role }}"
        password: ""
        role_attr_flags: LOGIN,INHERIT,NOSUPERUSER,NOCREATEDB,NOCREATEROLE,NOREPLICATION,NOBYPASSRLS
        conn_limit: 5
        login_db: postgres
        connect_params: "{{ matriarch_leader_session }}"
      register: matriarch_exporter_login

    - name: Make it a member of pg_monitor only
      community.postgresql.postgresql_membership:
        groups: [pg_monitor]
        target_roles: ["{{ matriarch_exporter_role }}"]
        state: exact
        login_db: postgres
        connect_params: "{{ matriarch_leader_session }}"
      when: not (ansible_check_mode and matriarch_exporter_login is changed)

# pg_monitor can read all sessions' statements, and other programs share the package's user.
- name: Create the exporter's system user
  ansible.builtin.user:
    name: "{{ matriarch_exporter_role }}"
    system: true
    home: /nonexistent
    create_home: false
    shell: /usr/sbin/nologin

# Debian's /etc/hosts gives the host's own name this address.
- name: Check that the exporter's address is not 127.0.1.1; otherwise set matriarch_exporter_address
  ansible.builtin.command:
    argv: [getent, ahosts, --, "{{ matriarch_exporter_host }}"]
  register: matriarch_exporter_resolved
  check_mode: false
  changed_when: false
  failed_when: matriarch_exporter_resolved.rc != 0 or matriarch_exporter_resolved.stdout is search('(?m)^127[.]0[.]1[.]1 ')

# The package would start it on all addresses.
- name: Install the exporter's package without starting it
  ansible.builtin.apt:
    name: prometheus-postgres-exporter
    install_recommends: false
    policy_rc_d: 101
  register: matriarch_exporter_installed

- name: Configure and start the exporter
  when: not (ansible_check_mode and matriarch_exporter_installed is changed)
  block:
    - name: Read the exporter's options
      ansible.builtin.command: prometheus-postgres-exporter --help
      register: matriarch_exporter_help
      check_mode: false
      changed_when: false

    - name: Create the directory for the service's settings
      ansible.builtin.file:
        path: /etc/systemd/system/prometheus-postgres-exporter.service.d
        state: directory
        mode: "0755"

    - name: Write the service's settings
      ansible.builtin.template:
        src: exporter.conf.j2
        dest: /etc/systemd/system/prometheus-postgres-exporter.service.d/matriarch.conf
        mode: "0644"
      register: matriarch_exporter_unit

    - name: Start or restart the exporter
      ansible.builtin.systemd:
        name: prometheus-postgres-exporter
        daemon_reload: true
        enabled: true
        state: "{{ 'restarted' if matriarch_exporter_unit.changed else 'started' }}"

- name: Wait until the exporter can log in, for which pg_hba needs a line such as "local all all peer"
  ansible.builtin.uri:
    url: http://{{ matriarch_exporter_endpoint }}/metrics
    use_proxy: false
    return_content: true
  register: matriarch_exporter_page
  until: matriarch_exporter_page.content | default('') is search('(?m)^pg_up 1$')
  retries: 12
  delay: 5
  when: not ansible_check_mode and matriarch_leader_host is truthy
