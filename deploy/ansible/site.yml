---
# HAProxy must know a new member before an old one leaves, because the new one may then lead.
- name: Install the cluster, and add new members
  hosts: matriarch
  become: true
  gather_facts: false
  tasks:
    - name: Start a member on each host
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: members

- name: Set up HAProxy on the application hosts
  hosts: matriarch_clients
  become: true
  gather_facts: false
  tasks:
    - name: Route the applications to the members
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: haproxy

- name: Remove absent members, and apply the rest of the inventory
  hosts: matriarch
  become: true
  gather_facts: false
  tasks:
    - name: Bring the running cluster to the declared state
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: running

- name: Complete the application hosts
  hosts: matriarch_clients
  become: true
  gather_facts: false
  tasks:
    - name: Update HAProxy after a removal, and show the connection string
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: clients
