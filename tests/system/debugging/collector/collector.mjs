// collector.mjs PORT CERTIFICATE KEY: receives OTLP over HTTPS and prints each span as a line of JSON.
import fs from 'node:fs';
import https from 'node:https';
import {buffer} from 'node:stream/consumers';
import root from '@opentelemetry/otlp-transformer/build/src/generated/root.js';

const [port, certificate, key] = process.argv.slice(2);
const {ExportTraceServiceRequest} = root.opentelemetry.proto.collector.trace.v1;

/** @param {Uint8Array} bytes */
const hex = (bytes) => Buffer.from(bytes ?? []).toString('hex');
/** @param {{key: string, value: {stringValue: string}}[]} list */
const attributes = (list) => Object.fromEntries(list.map((entry) => [entry.key, entry.value.stringValue]));

https.createServer({cert: fs.readFileSync(certificate), key: fs.readFileSync(key)}, async (request, response) => {
  const body = await buffer(request).catch(() => Buffer.alloc(0));
  for (const {resource, scopeSpans} of ExportTraceServiceRequest.decode(body).resourceSpans)
    for (const span of scopeSpans[0].spans)
      console.log(JSON.stringify({
        request: [request.url, request.headers['content-type'], request.headers['x-api-key']].join(' '),
        name: span.name, kind: span.kind, trace: hex(span.traceId), id: hex(span.spanId), parent: hex(span.parentSpanId),
        state: span.traceState,
        link: hex(span.links[0]?.spanId), start: Number(span.startTimeUnixNano), end: Number(span.endTimeUnixNano),
        status: span.status?.code ?? 0, ...attributes(resource.attributes), ...attributes(span.attributes),
      }));
  response.end();
}).listen(Number(port), '127.0.0.1');
