---
- name: Set up a Matriarch cluster
  hosts: matriarch
  become: true
  gather_facts: false
  roles:
    - matriarch
