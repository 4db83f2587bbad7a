---
# The file in /etc/matriarch keeps the first certificate, so only the cluster knows the one in use.
- name: Read the certificates in use
  ansible.builtin.command: matriarch certificate list --format json
  register: matriarch_certificates
  check_mode: false
  changed_when: false

- name: Renew the certificates that expire soon
  when: matriarch_due | length > 0
  vars:
    matriarch_due: >-
      {{ matriarch_certificates.stdout | from_json | selectattr('Kind', 'eq', 'member') | rejectattr('Status', 'eq', 'revoked')
      | selectattr('Name', 'in', matriarch_installed | map(attribute='name') | list)
      | selectattr('Expires', 'lt', '%Y-%m-%d' | strftime(now().timestamp() + matriarch_renewal_days * 86400)) | map(attribute='Name') | list }}
  block:
    - name: Plan the renewal
      ansible.builtin.debug:
        msg: The next run renews the certificates of {{ matriarch_due | join(', ') }}.
      changed_when: true
      when: ansible_check_mode

    # The command also updates the members' folders, from which a member is repaired after an expiry.
    - name: Sign them
      ansible.builtin.include_tasks: generate.yml
      vars:
        matriarch_arguments: "{{ ['certificate', 'renew', matriarch_output, '--online'] + matriarch_due }}"
        matriarch_inputs: >-
          {{ ['ca.crt', 'ca.key'] + [matriarch_directory ~ '/'] | product(matriarch_due, ['/member.crt']) | map('join') | select('exists')
          | map('relpath', matriarch_directory) | list }}
        matriarch_needs_key: false
      when: not ansible_check_mode
