# sed -i -f deploy/nginx-limits.sed /etc/nginx/nginx.conf
# An open tab takes two of a worker's connections, and Debian allows 768. Files in conf.d cannot raise that.
# This raises the two limits if they have at most four digits, and leaves larger ones.
/^\s*worker_rlimit_nofile\s/ {
    s/\s[0-9]\{1,4\};/ 20000;/
    h
}
s/\(worker_connections\)\s\+[0-9]\{1,4\};/\1 16384;/

# At the end, add the limit of open files unless it was seen.
$ {
    x
    /./! a worker_rlimit_nofile 20000;
    x
}
