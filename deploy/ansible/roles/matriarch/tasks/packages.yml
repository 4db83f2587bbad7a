---
- name: Create the directory for the package
  ansible.builtin.file:
    path: "{{ matriarch_package_copy | dirname }}"
    state: directory
    mode: "0755"

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ matriarch_package }}"
    dest: "{{ matriarch_package_copy }}"
    mode: "0644"
    decrypt: false
  register: matriarch_copied

- name: Install PostgreSQL
  ansible.builtin.package:
    name: "{{ matriarch_postgresql_packages }}"
  register: matriarch_server
  when: matriarch_postgresql_packages | length > 0 and not matriarch_member.witness

- name: Install PgBouncer on a new member of a cluster that uses it
  ansible.builtin.package:
    name: pgbouncer
  when:
    - not (matriarch_member.installed or matriarch_member.witness)
    - >-
      (matriarch_installed | selectattr('pooled') if matriarch_installed | length > 0
      else matriarch_option_names | intersect(['--pool', '--pgbouncer'])) | list | length > 0

- name: Plan the installation of Matriarch
  ansible.builtin.debug:
    msg: The next run installs {{ matriarch_package | basename }}, and restarts an agent that has another version.
  changed_when: true
  when: ansible_check_mode and matriarch_copied is changed

- name: Install Matriarch
  when: not (ansible_check_mode and matriarch_copied is changed)
  block:
    - name: Install the Debian package
      ansible.builtin.apt:
        deb: "{{ matriarch_package_copy }}"
      when: matriarch_package.endswith('.deb')

    # Unlike the dnf module, the command accepts an unsigned local file and still checks the signatures of its dependencies.
    - name: Install the RPM
      ansible.builtin.command:
        argv: [dnf, install, --assumeyes, "{{ matriarch_package_copy }}"]
      environment:
        LC_ALL: C.UTF-8
      register: matriarch_dnf
      changed_when: "'Nothing to do' not in matriarch_dnf.stdout + matriarch_dnf.stderr"
      when: matriarch_package.endswith('.rpm')
