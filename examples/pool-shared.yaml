# Six clusters for several teams, of which one team gets at most four. See docs/guides/share-a-pool.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: shared
  namespace: kobe-system
spec:
  size: 6
  maxClusters: 6
  maxLeasedPerTeam: 4
  ttl: 1h
  maxTtl: 4h
  upgradePolicy:
    minReadyDuringUpgrade: 1
  backend:
    type: embedded
  cluster:
    version: v1.36.0
