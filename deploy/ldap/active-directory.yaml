# What differs for Active Directory. Merge it after chat.yaml: see docs/admin/ldap.md.

authentication: AD
# The last part leaves out disabled accounts.
AuthLDAPFilter: (&(sAMAccountName=$user)(objectClass=person)(!(userAccountControl:1.2.840.113556.1.4.803:=2)))
ldapGroupObjectClass: group
ldapGroupRecursive: 1

ldapExportedVars:
  id: ~
  guid: objectGUID
  uid: sAMAccountName
  cn: displayName
  locked: ~

# The GUID is binary.
macros:
  id: sprintf '%vx', $guid
