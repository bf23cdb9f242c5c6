# Makes a new LemonLDAP::NG the bridge between a directory and the chat: see docs/admin/ldap.md.

# Change these.
portal: https://auth.example.org/
domain: auth.example.org
oidcServiceMetaDataIssuer: https://auth.example.org
# On another machine, use ldaps://, and ldapCAFile for a private authority.
ldapServer: ldap://localhost
ldapBase: ou=people,dc=example,dc=org
ldapGroupBase: ou=groups,dc=example,dc=org
# An entry that may read people and groups, and need not write. Its password must have no spaces.
managerDn: cn=reader,dc=example,dc=org
managerPassword: 'change-me'
oidcRPMetaDataOptions:
  chat:
    oidcRPMetaDataOptionsRedirectUris: https://chat.example.org/login/oidc/callback

    # The rest fits most directories.
    oidcRPMetaDataOptionsClientID: raft-chat
    oidcRPMetaDataOptionsIDTokenSignAlg: RS256
    oidcRPMetaDataOptionsRequirePKCE: 1
    oidcRPMetaDataOptionsBypassConsent: 1
    # Not the name: a newcomer who gets a leaver's name must not get their account.
    oidcRPMetaDataOptionsUserIDAttr: id
    # Only the refresh of an offline token reads the directory again. Use does not extend it, so it gets ten years.
    oidcRPMetaDataOptionsAllowOffline: 1
    oidcRPMetaDataOptionsOfflineSessionExpiration: 315360000

# For posixGroup, these are posixGroup, memberUid and uid.
ldapGroupObjectClass: groupOfNames
ldapGroupAttributeName: member
ldapGroupAttributeNameUser: dn

ldapExportedVars:
  id: entryUUID
  uid: uid
  cn: cn
  mail: mail
  locked: pwdAccountLockedTime

oidcRPMetaDataMacros:
  chat:
    # An entry may have several names and addresses.
    firstName: (split /; /, $cn)[0]
    firstMail: (split /; /, $mail)[0]
    # Make this 0 if people can change their own address in the directory.
    isVerified: '1'
    # This value is an administrator's lock. Any other comes from wrong passwords, which a stranger can type.
    groupsUnlessLocked: "$locked eq '000001010000Z' ? '' : $groups"

oidcRPMetaDataExportedVars:
  chat:
    preferred_username: uid
    name: firstName
    email: firstMail
    email_verified: isVerified;bool
    groups: groupsUnlessLocked;string;always

# Seconds for which a browser signs on again without a look at the directory. The default is 20 hours.
timeout: 300
# People get ten minutes to log in. Without the last line, a form that lasts longer than `timeout` never works.
formTimeout: 600
issuersTimeout: 600
tokenUseGlobalStorage: 1

authentication: LDAP
userDB: Same
passwordDB: 'Null'
registerDB: 'Null'
portalDisplayRegister: 0
issuerDBOpenIDConnectActivation: 1
securedCookie: 1
bruteForceProtection: 1

# This removes the package's examples.
applicationList: ~
reloadUrls: ~
portalSkinBackground: ~
