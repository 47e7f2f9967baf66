/** A TLS proxy that offers HTTP/2 and HTTP/1.1, closed after the test. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import type { CertificatePair } from './certificates.ts';

/** It forwards HTTP/1.1, and returns 505 for HTTP/2. `versions` has those that it has received. */
export async function startHttp2Proxy(
  t: TestContext,
  to: { readonly url: string },
  { certFile, keyFile }: CertificatePair,
) {
  const versions = new Set<string>();
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile), allowHTTP1: true };
  const server = createSecureServer(tls, (req, res) => {
    const { method, headers, url, httpVersion } = req;
    versions.add(httpVersion);
    if (httpVersion !== '1.1') return void res.writeHead(505).end();
    const upstream = request(to.url + url, { method, headers }, (response) => {
      response.pipe(res.writeHead(response.statusCode ?? 502, response.headers));
    });
    res.on('close', () => upstream.destroy());
    req.pipe(upstream.on('error', () => res.destroy()));
  });
  server.on('secureConnection', (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, versions };
}
