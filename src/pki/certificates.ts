/** Issues a cluster's certificates with ECDSA P-256 keys: one CA, a serving certificate and client certificates. */
import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import * as x509 from '@peculiar/x509'
import { DAY_MS } from '../base/day.ts'

/** The keys and certificates of one cluster, all in PEM. */
export interface Pki {
  readonly caCert: string
  readonly caKey: string
  readonly servingCert: string
  readonly servingKey: string
  /** The client certificate of the user `kubernetes-admin` in the group `system:masters`. */
  readonly adminCert: string
  readonly adminKey: string
  /** The private key that signs ServiceAccount tokens. Pass it as `ControlPlaneOptions.serviceAccountKey`. */
  readonly serviceAccountKey?: string
}

export interface PkiOptions {
  /** Common name of the CA. Default `kubernetes`. */
  readonly commonName?: string
  /** The DNS names and IP addresses that the serving certificate covers. `127.0.0.1` and `localhost` are always added. */
  readonly hosts: readonly string[]
  /** For how many days the certificates are valid. Default: 3650. */
  readonly validDays?: number
}

export interface ClientCertificateRequest {
  readonly caCert: string
  readonly caKey: string
  readonly user: string
  readonly groups: readonly string[]
  /** The expiry time, capped at that of the CA. Default: the CA's expiry. */
  readonly notAfter?: Date
}

export type ServingCertificateRequest = Pick<ClientCertificateRequest, 'caCert' | 'caKey' | 'notAfter'> &
  Pick<PkiOptions, 'hosts'>

export interface IssuedCertificate {
  readonly cert: string
  readonly key: string
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
/** Certificates are backdated to allow for clock skew between client and server. */
const BACKDATED_MS = 3_600_000
const DEFAULT_VALID_DAYS = 3650

export async function createPki(options: PkiOptions): Promise<Pki> {
  const authority = await createAuthority(options)
  const serving = await issueServing(authority, options.hosts, authority.cert.notAfter)
  const admin = await issueClient(authority, 'kubernetes-admin', ['system:masters'], authority.cert.notAfter)
  return {
    caCert: pem(authority.cert),
    caKey: await keyPem(authority.privateKey),
    servingCert: serving.cert,
    servingKey: serving.key,
    adminCert: admin.cert,
    adminKey: admin.key,
    serviceAccountKey: await keyPem((await newKeys()).privateKey),
  }
}

/** @throws Error if `caCert` cannot be parsed, or `caKey` is not an ECDSA P-256 key in PKCS #8 PEM */
export async function issueClientCertificate(request: ClientCertificateRequest): Promise<IssuedCertificate> {
  const { authority, notAfter } = await loadAuthority(request)
  return await issueClient(authority, request.user, request.groups, notAfter)
}

export async function issueServingCertificate(request: ServingCertificateRequest): Promise<IssuedCertificate> {
  const { authority, notAfter } = await loadAuthority(request)
  return await issueServing(authority, request.hosts, notAfter)
}

export interface Subject {
  readonly user: string
  readonly groups: readonly string[]
}

/** Returns the user and groups of a PKCS #10 request in PEM, or undefined if it is malformed or not signed with its own key. */
export async function readSigningRequest(text: string): Promise<Subject | undefined> {
  try {
    const request = new x509.Pkcs10CertificateRequest(text)
    if (!(await request.verify())) return undefined
    return { user: request.subjectName.getField('CN')[0] ?? '', groups: request.subjectName.getField('O') }
  } catch {
    // Any error counts as malformed input, because the X.509 library has no specific error type for that.
    return undefined
  }
}

type Signing = Pick<ClientCertificateRequest, 'caCert' | 'caKey' | 'notAfter'>

/**
 * Issues a client certificate for the subject and key of a request that `readSigningRequest` accepts. The request's
 * extensions are ignored.
 */
export async function signClientRequest(signing: Signing & { readonly request: string }): Promise<string> {
  const { authority, notAfter } = await loadAuthority(signing)
  const { subjectName, publicKey } = new x509.Pkcs10CertificateRequest(signing.request)
  return await sign(authority, { name: subjectName, notAfter, extensions: [clientUsage()] }, publicKey)
}

async function loadAuthority(request: Signing) {
  const cert = new x509.X509Certificate(request.caCert)
  const privateKey = await importKey(request.caKey)
  const last = cert.notAfter
  const notAfter = request.notAfter !== undefined && request.notAfter < last ? request.notAfter : last
  return { authority: { cert, privateKey }, notAfter }
}

interface Authority {
  readonly cert: x509.X509Certificate
  readonly privateKey: webcrypto.CryptoKey
}

async function createAuthority({
  commonName = 'kubernetes',
  validDays = DEFAULT_VALID_DAYS,
}: PkiOptions): Promise<Authority> {
  const keys = await newKeys()
  const now = Date.now()
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: nameOf(commonName, []),
    notBefore: new Date(now - BACKDATED_MS),
    notAfter: new Date(now + validDays * DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { cert, privateKey: keys.privateKey }
}

function issueServing(authority: Authority, hosts: readonly string[], notAfter: Date): Promise<IssuedCertificate> {
  const extensions = [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.SubjectAlternativeNameExtension(alternativeNames(hosts)),
  ]
  return issue(authority, { name: nameOf('kube-apiserver', []), notAfter, extensions })
}

function issueClient(
  authority: Authority,
  user: string,
  groups: readonly string[],
  notAfter: Date,
): Promise<IssuedCertificate> {
  return issue(authority, { name: nameOf(user, groups), notAfter, extensions: [clientUsage()] })
}

function clientUsage(): x509.Extension {
  return new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])
}

interface Leaf {
  readonly name: x509.Name
  readonly notAfter: Date
  readonly extensions: readonly x509.Extension[]
}

async function issue(authority: Authority, leaf: Leaf): Promise<IssuedCertificate> {
  const keys = await newKeys()
  return { cert: await sign(authority, leaf, keys.publicKey), key: await keyPem(keys.privateKey) }
}

async function sign(
  authority: Authority,
  leaf: Leaf,
  publicKey: webcrypto.CryptoKey | x509.PublicKey,
): Promise<string> {
  const cert = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: leaf.name,
    // Pass the parsed name, not its string form. A string would be re-encoded, and Go clients compare the issuer's name byte by byte.
    issuer: authority.cert.subjectName,
    notBefore: new Date(Date.now() - BACKDATED_MS),
    notAfter: leaf.notAfter,
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: authority.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      ...leaf.extensions,
      await x509.AuthorityKeyIdentifierExtension.create(authority.cert.publicKey),
    ],
  })
  return pem(cert)
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
}

/**
 * Builds a subject name, in which Kubernetes reads CN as the user and each O as a group. The name is structured instead
 * of a string, so that special characters are not parsed as syntax.
 */
function nameOf(commonName: string, organisations: readonly string[]): x509.Name {
  return new x509.Name([
    ...organisations.map((name) => ({ O: [{ utf8String: name }] })),
    { CN: [{ utf8String: commonName }] },
  ])
}

function alternativeNames(hosts: readonly string[]): x509.JsonGeneralNames {
  const all = new Set([...hosts, '127.0.0.1', 'localhost'])
  return [...all].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }))
}

/** Returns 16 random bytes in hex. The fixed first digit keeps the number positive and at full length. */
function serialNumber(): string {
  return `4${Buffer.from(webcrypto.getRandomValues(new Uint8Array(16)))
    .toString('hex')
    .slice(1)}`
}

/** Returns the certificate in PEM, with the final line feed that X.509 tools expect. */
function pem(cert: x509.X509Certificate): string {
  return `${cert.toString('pem').trim()}\n`
}

async function keyPem(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey('pkcs8', key)
  return `${x509.PemConverter.encode(der, 'PRIVATE KEY').trim()}\n`
}

function importKey(text: string): Promise<webcrypto.CryptoKey> {
  const [der] = x509.PemConverter.decode(text)
  if (der === undefined) throw new Error('the CA key is not PEM')
  return webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, true, ['sign'])
}
