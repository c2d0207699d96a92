/** Lists the certificates whose expiry Kobe reports, each with the remedy for when it is about to expire. */
export const CERTIFICATES = [
  {
    name: 'serving',
    what: "Kobe's own certificate",
    fix: "Kobe renews it unless its CA ends first; the operator's log says why it has not",
    renewsItself: true,
  },
  {
    name: 'ca',
    what: "Kobe's CA",
    fix: 'give clients the current ca.crt, which a running operator extends by the successor; see docs/reference/certificates.md',
    renewsItself: true,
  },
  {
    name: 'provided',
    what: 'the certificate of --tls-cert or --tls-secret',
    fix: 'renew it; Kobe loads the new one without a restart',
  },
  {
    name: 'provided_ca',
    what: 'the CA of --tls-ca or --tls-secret',
    fix: 'add its successor, and give both to clients',
  },
  { name: 'host', what: 'the certificate of the host API', fix: 'restart `kobe up` to renew it' },
  {
    name: 'kubeconfig',
    what: 'the client certificate in its kubeconfig',
    fix: 'put a new kubeconfig into the Secret that spec.connection.kubeconfigSecretRef names',
  },
] as const

export type CertificateName = (typeof CERTIFICATES)[number]['name']
