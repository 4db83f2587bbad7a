---
- name: Install the folder from a copy in memory
  block:
    - name: Copy the folder
      ansible.builtin.copy:
        src: "{{ matriarch_folder }}/"
        dest: "{{ matriarch_staging }}/"
        mode: "0600"
        directory_mode: "0700"
      diff: false

    - name: Run matriarch install (matriarch_install_force confirms its warnings)
      ansible.builtin.command:
        argv: "{{ ['matriarch', 'install', matriarch_staging] + (['--force'] if matriarch_install_force | bool else []) }}"
        stdin: "n"
      changed_when: true

    - name: Record the installation
      ansible.builtin.set_fact:
        matriarch_member: "{{ matriarch_member | combine({'installed': true}) }}"
  always:
    - name: Remove the copy
      ansible.builtin.file:
        path: "{{ matriarch_staging }}"
        state: absent
