---
# See docs/getting-started/ansible.md.
matriarch_package: ""
matriarch_postgresql_packages: []
matriarch_install_force: false

matriarch_group: matriarch
matriarch_cluster: main
matriarch_directory: "{{ inventory_dir }}/.matriarch/{{ matriarch_cluster }}"
matriarch_init_options: []

matriarch_client_group: matriarch_clients
matriarch_haproxy_address: 127.0.0.1
matriarch_haproxy_force: false
matriarch_dsn_options: [--for, libpq]

matriarch_name: "{{ inventory_hostname_short }}"
matriarch_address: "{{ ansible_host | default(inventory_hostname) }}"
matriarch_witness: false
matriarch_state: present

matriarch_config: {}
matriarch_timeout: 1800

matriarch_roles: null
matriarch_databases: null
matriarch_access: null

matriarch_exporter: null
matriarch_exporter_address: "{{ matriarch_address }}"
