# scripts/release/rpm.py fills this in, and defines the macro "tree" as the folder with the package's files.
# Those are ready: nothing is stripped, compiled again or searched for dependencies.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8
%global _buildhost raft-chat.invalid

Name: raft-chat
Version: @VERSION@
Release: 1
Summary: Highly-available chat server that needs no database
License: MIT
Group: Productivity/Networking/Other
Packager: @MAINTAINER@
AutoReqProv: no
Requires: libc.so.6(GLIBC_@GLIBC@)(64bit), libgcc_s.so.1()(64bit), libstdc++.so.6()(64bit)
Requires: ca-certificates, /usr/sbin/useradd

%description
raft-chat has a web client, a REST API and WebSockets. Every node keeps all
messages in its own files, and three nodes survive the loss of a machine.

"raft-chat service install" sets up a node. When this package is upgraded,
the nodes of a cluster restart one after the other.

%install
cp -al %{tree}/. %{buildroot}

%pre
if [ "$1" -gt 1 ]; then set -- upgrade; else set -- install; fi
@PREINST@

# The files that only the old version has are still there after the unpacking. They are gone at the transaction's end.
%posttrans
/usr/lib/raft-chat/configure

%preun
if [ "$1" = 0 ]; then set -- remove; else set -- upgrade; fi
@PRERM@

%postun
if [ "$1" = 0 ]; then set -- remove; else set -- upgrade; fi
@POSTRM@

%files
/usr/bin/raft-chat
/usr/lib/raft-chat
/usr/lib/systemd/system/raft-chat-upgrade.service
/usr/lib/systemd/system/multi-user.target.wants/raft-chat-upgrade.service
/usr/share/raft-chat
%dir /usr/share/doc/raft-chat
%doc /usr/share/doc/raft-chat/docs
%doc /usr/share/doc/raft-chat/NEWS.gz
%license /usr/share/doc/raft-chat/copyright

%changelog
* @DATE@ @MAINTAINER@ - @VERSION@-1
- NEWS.gz lists the changes.
