/** Defects to plant in the syncer. */
import type { PlantedDefect } from './planted-defect.ts'

const PLAN = 'src/core/sync/plan-pod.ts'
const PASS = 'src/embedded-kubernetes/vkobe/syncer/pair-controller.ts'

export const SYNCER_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a forced delete in the guest is forced on the host too',
    breaks: 'S1',
    file: PLAN,
    find: 'isOurs ? endHost(host, 1)',
    replace: 'isOurs ? endHost(host, 0)',
    worlds: ['syncer-crash'],
  },
  {
    name: 'a pod is created on the word of a cache',
    breaks: 'S2',
    file: PASS,
    find: 'action.type === PODS ||',
    replace: '',
    worlds: ['syncer-host-lag'],
  },
  {
    name: 'absence from a cache is taken for absence',
    breaks: 'S3',
    file: PASS,
    find: "action.kind === 'Delete' ||",
    replace: '',
    worlds: ['syncer-lag'],
  },
  {
    name: 'a delete is not fenced by UID',
    breaks: 'S3',
    file: 'src/kube/controller/writer.ts',
    find: '{ uid: object.metadata.uid }',
    replace: '{}',
    worlds: ['syncer-late'],
  },
  {
    name: 'the last delete does not wait for a final phase',
    breaks: 'S5',
    file: PLAN,
    find: '[setStatus(guest, lostStatus(guest, now))]',
    replace: '[]',
    worlds: ['syncer-host-crash'],
  },
  {
    name: 'the last delete is forgotten',
    breaks: 'Convergence',
    file: PLAN,
    find: "[remove('guest', guest, 0)]",
    replace: '[]',
    worlds: ['syncer-crash'],
  },
  {
    name: 'a claim that the host has lost is taken for a new one',
    breaks: 'S7',
    file: 'src/core/sync/plan-claim.ts',
    find: '.includes(standInName(guest))',
    replace: ".includes('')",
    worlds: ['syncer-claim-lost'],
  },
  {
    name: 'an empty store is believed',
    breaks: 'S8',
    file: 'src/embedded-kubernetes/vkobe/syncer/frame.ts',
    find: 'if (found !== storeUid) throw dataLost(storeUid, found)',
    replace: '',
    worlds: ['syncer-empty-store'],
  },
]
