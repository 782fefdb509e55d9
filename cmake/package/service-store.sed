# A node that people start as a service has its store where services keep theirs.
s|"storePathRootDir": "store"|"storePathRootDir": "/var/lib/cafmq/standalone"|
