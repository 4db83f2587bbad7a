---
# Runs matriarch with matriarch_arguments on the directory matriarch_output, with the files matriarch_inputs.
# Moves what it writes to the controller.
- name: Generate the members' folders
  vars:
    matriarch_key: "{{ matriarch_staging }}/backup-key.conf"
  block:
    - name: Create the cluster's directory on the controller
      ansible.builtin.file:
        path: "{{ matriarch_directory }}"
        state: directory
        mode: "0700"
      delegate_to: localhost
      vars:
        ansible_become: false

    - name: Check that the backup key will outlive the members
      when: matriarch_needs_key | bool
      block:
        - name: Identify that directory
          ansible.builtin.stat:
            path: "{{ matriarch_directory }}"
          register: matriarch_kept
          delegate_to: localhost
          vars:
            ansible_become: false

        - name: Look for it on the members
          ansible.builtin.stat:
            path: "{{ matriarch_directory }}"
          register: matriarch_seen
          delegate_to: "{{ item }}"
          loop: "{{ matriarch_present }}"

        - name: Refuse a controller that is a member
          ansible.builtin.assert:
            that: matriarch_kept.stat.inode not in matriarch_seen.results | map(attribute='stat.inode', default=0)
            fail_msg: >-
              {{ matriarch_directory }} is on a member, so the key of the backups would be lost with the cluster.
              Run the playbook on another host, or add --backup-key-file to matriarch_init_options, with a key that you keep elsewhere.
            quiet: true

    - name: Create a private directory in memory
      ansible.builtin.file:
        path: "{{ matriarch_staging }}"
        state: directory
        mode: "0700"

    # Ansible's own temporary copy would otherwise be on a disk.
    - name: Copy the CA
      ansible.builtin.copy:
        src: "{{ matriarch_directory }}/{{ item }}"
        dest: "{{ [matriarch_output, item] | path_join | dirname }}/"
        mode: "0600"
      vars:
        ansible_remote_tmp: /dev/shm
      diff: false
      loop: "{{ matriarch_inputs }}"

    # init makes no key on a member. This one is fetched with the other files, before any member is installed.
    - name: Create the key of the backups
      ansible.builtin.copy:
        content: |
          repo1-cipher-pass={{ lookup('ansible.builtin.password', '/dev/null', length=64, chars=['ascii_letters', 'digits']) }}
        dest: "{{ matriarch_key }}"
        mode: "0600"
      no_log: true
      when: matriarch_needs_key | bool

    - name: Write the folders
      ansible.builtin.command:
        argv: "{{ ['matriarch'] + matriarch_arguments + (['--backup-key-file', matriarch_key] if matriarch_needs_key | bool else []) }}"
      changed_when: true

    - name: List the new files
      ansible.builtin.find:
        paths: "{{ matriarch_output }}"
        recurse: true
        hidden: true
      register: matriarch_written

    # matriarch.yml marks a folder as complete, and ca.key the cluster, so they come last.
    - name: Fetch the new files
      ansible.builtin.fetch:
        src: "{{ matriarch_output }}/{{ item }}"
        dest: "{{ matriarch_directory }}/{{ item }}"
        flat: true
      vars:
        matriarch_files: >-
          {{ matriarch_written.files | map(attribute='path') | map('relpath', matriarch_output)
          | difference(matriarch_inputs | select('match', 'ca[.]') | list) }}
        matriarch_marks: "{{ matriarch_files | select('search', '/matriarch.yml$') | list + matriarch_files | intersect(['ca.key']) }}"
      loop: "{{ matriarch_files | difference(matriarch_marks) + matriarch_marks }}"
      no_log: true

    - name: Make the new files private
      ansible.builtin.file:
        path: "{{ matriarch_directory }}"
        recurse: true
        mode: go=
      delegate_to: localhost
      vars:
        ansible_become: false
  always:
    - name: Remove the keys and passwords from the host
      ansible.builtin.file:
        path: "{{ matriarch_staging }}"
        state: absent
