---
# Prepares each installed member with PostgreSQL for the modules of community.postgresql. They run as the user postgres, with
# "connect_params: matriarch_session". Sets matriarch_local, whose "reachable" is false if check mode finds no driver.
- name: Prepare sessions as the superuser
  when: matriarch_member.installed and not matriarch_member.witness and matriarch_local is not defined
  block:
    - name: Install Python's driver for PostgreSQL
      ansible.builtin.package:
        name: python3-psycopg2
      register: matriarch_driver

    # The command hides the passwords, and prints the settings even if it finds fault with them.
    - name: Read the member's settings
      ansible.builtin.command: matriarch --validate-config --print /etc/matriarch/matriarch.yml
      register: matriarch_printed
      check_mode: false
      changed_when: false
      failed_when: "'postgresql:' not in matriarch_printed.stdout_lines"

    - name: Read the port and the socket of the running PostgreSQL
      ansible.builtin.slurp:
        src: "{{ (matriarch_printed.stdout | from_yaml).postgresql.data_dir }}/postmaster.pid"
      register: matriarch_postmaster

    - name: Describe the member's PostgreSQL
      ansible.builtin.set_fact:
        matriarch_local: >-
          {{ matriarch_printed.stdout | from_yaml | matriarch_describe(matriarch_postmaster.content | b64decode)
          | combine({'reachable': not (ansible_check_mode and matriarch_driver is changed)}) }}
