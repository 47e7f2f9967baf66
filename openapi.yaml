# The description of the HTTP API of all nodes. `npm run openapi` generates from it the JSON that nodes serve. The
# tests check every response that they see against it (docs/testing.md).
openapi: 3.1.1
info:
  title: Replicated log
  version: 0.1.0
  summary: One master, any number of secondaries; each append says how many nodes must hold it.
  license: { name: MIT, identifier: MIT }
  description: |
    One description for all kinds of node. The tags of an operation say which nodes have it. Other nodes answer
    404 `not-found`, or 405 if the path has another method there. A member of a cluster that elects its master
    (`MEMBERS`) may become master or secondary at any time, so it has the operations of all three tags. Its answers
    depend on what it is when the request comes.

    - **Answers may get new fields** in later versions, so ignore those that you do not know. There may be new problems as well:
      the status says what to do.
    - `HEAD` is supported wherever `GET` is: the same status and headers, and no body.
    - A path that is not described gets 404, another method of a path 405; both are described under `x-otherwise`.
    - Query parameters and fields of a body that are not described are refused (400 `bad-request`). Only heartbeats,
      frames and announcements of readers may have others, which are ignored.
    - Every error is `application/problem+json` (RFC 9457) with the name of the problem in `type`. An append that is
      answered with 4xx, 503 or 507 was not made and used up no position, unless the problem has
      `"appended": true`. After 504, or without an answer, nobody knows: repeat it with the same `Idempotency-Key`, which
      a 504 of a node names.
    - Every JSON answer ends with a line end.
    - Every answer to the web page of another node of the cluster also has `Access-Control-Allow-Origin`,
      `Access-Control-Expose-Headers` and `Vary: Origin`. The `OPTIONS` with which a browser first asks gets 204.
    - A media type with many items (lines, events) describes one item in `x-item-schema`, which later versions of
      OpenAPI call `itemSchema`. An event is an object of its fields; `contentSchema` describes the JSON in its
      `data`. Comments (`:`) between events keep a connection open.
    - The `schema` of events is that of the JSON in their `data`, as generators of clients expect it.

    The protocol in words: docs/protocol.md.
servers:
  - url: /
    description: The node that serves this document
tags:
  - name: master
    description: The one node that accepts appends
  - name: secondary
    description: A node that follows a master, and is read-only for clients
  - name: member
    description: A member of a cluster that elects its master (`MEMBERS`); it also has the operations of the other two
security: []

paths:
  /messages:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    post:
      tags: [master]
      operationId: append
      summary: Append a message, or a batch at consecutive positions
      description: |
        Answers when `w` nodes, the master included, hold the message, however long that takes; `Prefer` bounds the
        wait. When a client disconnects the wait ends, but its message stays. Node's own `fetch` gives up a response
        after 300 s: bound the wait and repeat the request with the same `Idempotency-Key`, or use `src/client.ts`.

        Where members elect their master, each member and reader passes it on to that one, under a key, and again if there
        is no answer. If none comes at all, it answers 504 with that key.
      security: [{}, { apiToken: [] }]
      parameters:
        - $ref: '#/components/parameters/Prefer'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/AfterKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/Traceparent'
      requestBody:
        required: true
        description: In UTF-8, uncompressed; at most 16 MiB, or more if `MAX_MESSAGE_BYTES` needs it.
        content:
          application/json:
            schema:
              oneOf:
                - $ref: '#/components/schemas/AppendOne'
                - $ref: '#/components/schemas/AppendBatch'
            examples:
              one: { value: { message: Msg1, w: 2 } }
              batch: { value: { messages: [a, b], w: majority } }
              conditional: { value: { message: Msg1, expectedLength: 0 } }
      responses:
        '200':
          description: The `Idempotency-Key` was used before, and `w` nodes hold its message
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Location: { $ref: '#/components/headers/Location' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/RepeatReceipt' }
              example: { seq: 3, epoch: 1, w: 2, acked: [master, s1], pending: [s2], duplicate: true }
        '201':
          description: Appended; `w` nodes hold it
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Location: { $ref: '#/components/headers/Location' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Receipt' }
              examples:
                one: { value: { seq: 3, epoch: 1, w: 2, acked: [master, s1], pending: [s2] } }
                batch: { value: { seq: 4, epoch: 1, w: 1, acked: [master], pending: [s1], count: 2 } }
        '202':
          description: Stored, and goes on replicating; the preferred wait ended before `w` nodes held it
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Location: { $ref: '#/components/headers/Location' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceAppliedAlways' }
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/Receipt'
                  - $ref: '#/components/schemas/RepeatReceipt'
              example: { seq: 3, epoch: 1, w: 3, acked: [master, s1], pending: [s2] }
        '400':
          description: The request is not valid
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/BadJsonProblem'
                  - $ref: '#/components/schemas/BadRequestProblem'
                  - $ref: '#/components/schemas/BadWProblem'
                  - $ref: '#/components/schemas/BadIdempotencyKeyProblem'
                  - $ref: '#/components/schemas/WExceedsClusterProblem'
              example:
                type: /problems/w-exceeds-cluster
                title: The write concern asks for more nodes than there are
                status: 400
                detail: 'w must be at most 3: the cluster has 3 nodes, the master included'
                n: 3
                requestId: 6b1f0c2d-1
        '401': { $ref: '#/components/responses/Unauthorized' }
        '405': { $ref: '#/components/responses/MethodNotAllowed' }
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '410':
          description: |
            The message was stored, and was trimmed before the write concern held. The nodes that do not have it will not
            get it. With the receipt and `"appended": true`.
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/TrimmedProblem' }
        '412':
          description: The log has another length than `expectedLength`, or a condition is not met; nothing was appended
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/LengthDiffersProblem'
                  - $ref: '#/components/schemas/PreconditionFailedProblem'
                  - $ref: '#/components/schemas/OutOfOrderProblem'
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '422':
          description: The idempotency key belongs to another message, or another batch
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/IdempotencyKeyReusedProblem' }
        '503':
          description: |
            Not possible now. `fenced` and `shutting-down` have the receipt and `"appended": true` if the message was
            stored; otherwise nothing was appended. Only a member answers `no-master`.
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/ReadOnlyProblem'
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/NoMasterProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
              examples:
                readOnly:
                  value:
                    type: /problems/read-only
                    title: 'Read-only: a quorum is missing'
                    status: 503
                    detail: >-
                      appends need 2 available nodes, the master included; there are 1; missing: s1, s2
                    required: 2
                    available: 1
                    missing: [s1, s2]
                    requestId: 6b1f0c2d-2
                stopping:
                  value:
                    type: /problems/shutting-down
                    title: The node is shutting down
                    status: 503
                    detail: the message is stored, but this node stops before the write concern holds
                    seq: 3
                    epoch: 1
                    w: 3
                    acked: [master, s1]
                    pending: [s2]
                    appended: true
                    requestId: 6b1f0c2d-3
        '504':
          description: |
            Only of a member or reader that has passed the append on, and was not told whether it was made. Repeat it with
            `key` as its `Idempotency-Key`, at any node: the log has it once.
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/MaybeAppendedProblem' }
              example:
                type: /problems/maybe-appended
                title: 'It may have been appended: repeat it with this key'
                status: 504
                detail: >-
                  this node knows of no master; repeat the append with `key` as its Idempotency-Key, and the log has it once
                appended: unknown
                key: 1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed
                requestId: 6b1f0c2d-12
        '507':
          description: The log, or the disk it is on, is full; reads and replication go on
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/LogFullProblem' }
        default: { $ref: '#/components/responses/AnyRequest' }
    get:
      tags: [master, secondary]
      operationId: readMessages
      summary: Read the log that this node shows, or follow it
      description: |
        A list, lines or events, whichever `Accept` prefers; without a preference a list. Events begin at `from` or
        behind `Last-Event-ID`, go on with new messages, and end after `limit` messages or when the node stops. If
        the entry of `Last-Event-ID`, or one that was sent before, is not in this node's log, an event `reset` says
        so. Then they go on at the first seq that may differ. If what comes next is trimmed, an event `reset` says so as
        well, and they go on with the first message that is kept.

        With `last` or `since` an `id` of where they begin comes first, so that a reader that reconnects before the first
        message misses none: in the event of that message, before its own `id`, or alone if there is none yet.
      security: [{}, { apiToken: [] }]
      parameters:
        - $ref: '#/components/parameters/From'
        - $ref: '#/components/parameters/Last'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/MinSeq'
        - $ref: '#/components/parameters/ReadConcern'
        - $ref: '#/components/parameters/Prefer'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/LastEventIdInQuery'
      responses:
        '200':
          description: The messages, in order
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Log-Length: { $ref: '#/components/headers/LogLength' }
            Log-Epoch: { $ref: '#/components/headers/LogEpoch' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Cache-Control:
              required: true
              description: |
                Lists and lines may be cached and revalidated by their tag; events may not, and no proxy may compress them, for
                it would hold them back.
              schema: { type: string, enum: [no-cache, 'no-store, no-transform'] }
            ETag:
              description: Identifies the content of a list or lines; not with events.
              schema: { $ref: '#/components/schemas/EntityTag' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
            Vary: { $ref: '#/components/headers/VaryAlways' }
            X-Accel-Buffering: { $ref: '#/components/headers/NoBuffering' }
          content:
            application/json:
              schema:
                type: array
                items: { $ref: '#/components/schemas/Message' }
              example: [Msg1, Msg2]
            application/x-ndjson:
              schema: { type: string }
              x-item-schema: { $ref: '#/components/schemas/Entry' }
              example: |
                {"seq":1,"message":"Msg1"}
                {"seq":2,"message":"Msg2"}
            text/event-stream:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/Entry'
                  - $ref: '#/components/schemas/Reset'
              x-item-schema: { $ref: '#/components/schemas/LogEvent' }
              examples:
                message: { value: { seq: 1, message: Msg1 } }
                reset: { value: { from: 1, logId: 5c2e..., reason: other-log } }
        '304':
          description: '`If-None-Match` has the tag of the present content'
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Log-Length: { $ref: '#/components/headers/LogLength' }
            Log-Epoch: { $ref: '#/components/headers/LogEpoch' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Cache-Control: { $ref: '#/components/headers/NoCache' }
            ETag: { $ref: '#/components/headers/ETag' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
            Vary: { $ref: '#/components/headers/VaryAlways' }
        '400': { $ref: '#/components/responses/BadRange' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '410': { $ref: '#/components/responses/Trimmed' }
        '503':
          description: |
            The node did not show `minSeq` in time, or is stopping. With `readConcern=linearizable` also: it could not
            confirm the read in time, it has not recovered, or another master has taken over.
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStart' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            Vary: { $ref: '#/components/headers/Vary' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/NotCaughtUpProblem'
                  - $ref: '#/components/schemas/NotLinearizableProblem'
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
              example:
                type: /problems/not-caught-up
                title: This node does not show that message yet
                status: 503
                detail: this node shows 2 messages, not yet seq 3; try again, or another node
                length: 2
                minSeq: 3
                requestId: 6b1f0c2d-4
        default: { $ref: '#/components/responses/AnyRequest' }
    delete:
      tags: [master]
      operationId: trimMessages
      summary: Trim the log, so that it begins at a later message
      description: |
        All nodes forget the messages before `before`, of which only those go that are committed. Waits until an available
        secondary that still needs some of them has got them, for 5 s or as `Prefer` says.
      security: [{}, { apiToken: [] }]
      parameters:
        - name: before
          in: query
          required: true
          description: The seq of the first message to keep.
          schema: { $ref: '#/components/schemas/Position' }
          example: 5001
        - $ref: '#/components/parameters/Prefer'
        - $ref: '#/components/parameters/IfMatch'
      responses:
        '200':
          description: The log of the master begins there now
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Trimmed' }
              example: { start: 5001 }
        '202':
          description: The wait has ended before; where the log begins now. The other messages go as soon as they can.
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Trimmed' }
              example: { start: 4000 }
        '400': { $ref: '#/components/responses/BadRange' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '405': { $ref: '#/components/responses/MethodNotAllowed' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '503':
          description: This node is not the master now
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStart' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/NoMasterProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /messages/{seq}:
    parameters:
      - $ref: '#/components/parameters/RequestId'
      - $ref: '#/components/parameters/Seq'
    get:
      tags: [master, secondary]
      operationId: readMessage
      summary: Read one message; on the master also which nodes hold it, and wait for a write concern
      security: [{}, { apiToken: [] }]
      parameters:
        - name: w
          in: query
          description: |
            Only on the master: waits until this many nodes hold the message, however long that takes; `Prefer`
            bounds the wait. Node's own `fetch` gives up a response after 300 s. A member that is not the master
            answers 421 or 503, as to an append.
          schema:
            oneOf:
              - { type: integer, minimum: 1 }
              - { type: string, enum: [majority, all] }
          example: 3
        - $ref: '#/components/parameters/ReadConcern'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: The message; with `w`, that many nodes hold it
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/Entry'
                  - $ref: '#/components/schemas/HeldEntry'
              examples:
                master:
                  value: { seq: 3, message: Msg3, epoch: 1, acked: [master, s1], pending: [s2] }
                secondary:
                  value: { seq: 3, message: Msg3 }
        '202':
          description: Only on the master; the preferred wait ended before `w` nodes held it
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
            Log-Committed: { $ref: '#/components/headers/LogCommittedAlways' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStartAlways' }
            Preference-Applied: { $ref: '#/components/headers/PreferenceAppliedAlways' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/HeldEntry' }
              example: { seq: 3, message: Msg3, epoch: 1, acked: [master, s1], pending: [s2] }
        '400':
          description: The query is not valid
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStart' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/BadRequestProblem'
                  - $ref: '#/components/schemas/BadWProblem'
                  - $ref: '#/components/schemas/WExceedsClusterProblem'
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NoSuchMessage' }
        '410': { $ref: '#/components/responses/Trimmed' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '503':
          description: Only with `w`, or with `readConcern=linearizable`; not possible now
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            Log-Start: { $ref: '#/components/headers/LogStart' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/NotLinearizableProblem'
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/NoMasterProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /health:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readHealth
      summary: The state of the node, and of the secondaries of a master; of a member also who is the master
      description: |
        Always 200 while the process serves. As events: at once, and then whenever it changes, at most ten times a
        second. The passing of time is no change, nor is a heartbeat that is answered in time.
      responses:
        '200':
          description: The health, once or as events
          headers:
            Cache-Control:
              required: true
              description: It must not be cached, and no proxy may compress events, for it would hold them back.
              schema: { type: string, enum: [no-store, 'no-store, no-transform'] }
            Vary: { $ref: '#/components/headers/VaryAlways' }
            X-Accel-Buffering: { $ref: '#/components/headers/NoBuffering' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Health' }
              examples:
                master:
                  value:
                    status: degraded
                    nodeId: master
                    epoch: 1
                    logId: 0d3c6a0e-5b0b-4f7e-9f1e-2f6f3f1c9a55
                    start: 1
                    length: 3
                    committed: 3
                    complete: true
                    quorum: { required: 2, available: 2, nodes: 3 }
                    waiting: 1
                    secondaries:
                      - id: s1
                        url: http://127.0.0.1:8081
                        status: Healthy
                        length: 3
                        complete: true
                        sent: 3
                        held: 0
                        lag: 0
                        lastSeenMsAgo: 412
                        failures: 0
                        nextAttemptInMs: null
                        lastError: null
                      - id: s2
                        url: http://127.0.0.1:8082
                        status: Unhealthy
                        length: 0
                        complete: false
                        sent: 0
                        held: null
                        lag: 3
                        lastSeenMsAgo: null
                        failures: 7
                        nextAttemptInMs: 1834
                        lastError: connect ECONNREFUSED 127.0.0.1:8082
                    discarded: 0
                secondary:
                  value:
                    status: ok
                    nodeId: s1
                    bootId: 5a8d1f6c-3a53-4a37-8f0e-6b7c0e0a9d11
                    epoch: 1
                    logId: 0d3c6a0e-5b0b-4f7e-9f1e-2f6f3f1c9a55
                    start: 1
                    length: 3
                    committed: 3
                    complete: true
                    held: 0
                    discarded: 0
                candidate:
                  value:
                    status: recovering
                    nodeId: b
                    bootId: 5a8d1f6c-3a53-4a37-8f0e-6b7c0e0a9d11
                    role: candidate
                    master: null
                    members: [{ id: a, url: 'http://a:8080' }, { id: b, url: 'http://b:8080' }]
                    epoch: 4
                    logId: 0d3c6a0e-5b0b-4f7e-9f1e-2f6f3f1c9a55
                    start: 1
                    length: 3
                    committed: 3
                    complete: true
                    reason: 1 of 2 required complete members have answered; not a
                    held: 0
                    discarded: 0
            text/event-stream:
              schema: { $ref: '#/components/schemas/Health' }
              x-item-schema: { $ref: '#/components/schemas/HealthEvent' }
        '400': { $ref: '#/components/responses/BadRequest' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /livez:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readLiveness
      summary: Whether the process answers requests
      responses:
        '200': { $ref: '#/components/responses/Ok' }
        '400': { $ref: '#/components/responses/BadRequest' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /readyz:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readReadiness
      summary: Whether the node should get traffic
      description: |
        A master is ready when it is writable, another node when it has the log: all that its master had committed when
        they met. A later lag does not end that. A member with a new disk also waits until the list of members names it.
        With `role=master` no other node is ready than a writable master, as a load balancer for appends needs it.
      parameters:
        - name: role
          in: query
          description: '`master`: whether the node should get appends'
          schema: { type: string, enum: [master] }
      responses:
        '200': { $ref: '#/components/responses/Ok' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '503':
          description: >-
            Not ready; `detail` says how far a node is that has not all of the log. A master answers `not-ready` only
            while it hands over
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/ReadOnlyProblem'
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
                  - $ref: '#/components/schemas/NotReadyProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /metrics:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readMetrics
      summary: Metrics, for Prometheus
      security: [{}, { apiToken: [] }]
      responses:
        '200':
          description: Prometheus' text format
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
          content:
            text/plain; version=0.0.4; charset=utf-8:
              schema: { type: string, pattern: '^# HELP replicated_log_' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /faults:
    description: Only with `FAULT_INJECTION=true`, else 404.
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [secondary]
      operationId: readFaults
      summary: The artificial faults of this secondary
      security: [{}, { apiToken: [] }]
      responses:
        '200': { $ref: '#/components/responses/Faults' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        default: { $ref: '#/components/responses/AnyRequest' }
    put:
      tags: [secondary]
      operationId: changeFaults
      summary: Change the faults that are in the body
      description: A changed delay also applies to frames that already wait.
      security: [{}, { apiToken: [] }]
      requestBody: { $ref: '#/components/requestBodies/FaultChanges' }
      responses:
        '200': { $ref: '#/components/responses/Faults' }
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /secondaries/{id}/faults:
    description: Only with `FAULT_INJECTION=true`, else 404. The master passes the request on to this secondary.
    parameters:
      - $ref: '#/components/parameters/RequestId'
      - $ref: '#/components/parameters/SecondaryId'
    get:
      tags: [master]
      operationId: readFaultsOfSecondary
      summary: The artificial faults of a secondary
      security: [{}, { apiToken: [] }]
      responses:
        '200': { $ref: '#/components/responses/Faults' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/NoAnswer' }
        default: { $ref: '#/components/responses/AnyRequest' }
    put:
      tags: [master]
      operationId: changeFaultsOfSecondary
      summary: Change the faults that are in the body
      security: [{}, { apiToken: [] }]
      requestBody: { $ref: '#/components/requestBodies/FaultChanges' }
      responses:
        '200': { $ref: '#/components/responses/Faults' }
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '503': { $ref: '#/components/responses/NoAnswer' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /heartbeat:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [secondary]
      operationId: readHeartbeat
      summary: What the secondary holds; between nodes
      description: |
        A master prepares with three headers, all or none of them: the log that it writes, its epoch, and the name of
        its incarnation. From then on the secondary refuses older masters. A prepare with the `Boot-Id` of another
        incarnation of the secondary changes nothing.

        A member that asks says which run of which member it is, and how it was configured, in three more headers, all or
        none of them; and in `Member-List` who the members are.
      security: [{}, { clusterToken: [] }]
      parameters:
        - name: Log-Id
          in: header
          description: Percent-encoded; 1 to 255 characters.
          schema: { type: string, minLength: 1 }
        - name: Log-Epoch
          in: header
          schema: { $ref: '#/components/schemas/Epoch' }
        - name: Log-Writer
          in: header
          description: Percent-encoded; 1 to 255 characters.
          schema: { type: string, minLength: 1 }
        - name: Log-Poll
          in: header
          description: '`true`: a poll. A master asks what the node holds, and changes nothing'
          schema: { type: string }
        - name: Boot-Id
          in: header
          description: The incarnation of the secondary that is meant, percent-encoded; default any
          schema: { type: string, minLength: 1 }
        - name: Log-Complete-From
          in: header
          description: The length from which on that incarnation is complete
          schema: { $ref: '#/components/schemas/Count' }
        - name: Log-Committed
          in: header
          description: Up to where the log is committed
          schema: { $ref: '#/components/schemas/Count' }
        - name: Log-Start
          in: header
          description: The seq with which the log begins, if it is trimmed
          schema: { $ref: '#/components/schemas/Position' }
        - name: Member-Id
          in: header
          description: The name of the member that asks, percent-encoded
          schema: { type: string, minLength: 1 }
        - name: Member-Boot-Id
          in: header
          description: The incarnation of the member that asks, percent-encoded
          schema: { type: string, minLength: 1 }
        - name: Log-Members
          in: header
          description: |
            A digest of the `MEMBERS` that it was configured with. Before the log begins, a member with others refuses.
          schema: { type: string, minLength: 1 }
        - name: Member-List
          in: header
          description: The newest list of members that it has. Who has an older one takes it over.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/MemberList' }
              example:
                logId: L
                epoch: 4
                writer: W
                version: 2
                members:
                  - { id: a, url: 'http://a:8080', disk: 'first:a' }
                  - { id: b, url: 'http://b:8080', disk: null }
        - name: Log-Candidate
          in: header
          description: |
            `true`: a candidate asks, which has not taken over. A member that hears a master does not listen to it,
            and names that master.
          schema: { type: string }
        - name: Log-Birth
          in: header
          description: |
            `true`: the candidate begins a log with this prepare, because all members have told it that they have none.
            A member that promises it, and still has none, is complete.
          schema: { type: string }
        - name: Log-Handover
          in: header
          description: |
            The ballot of a master that hands over: its epoch, a slash and its writer, percent-encoded. The master
            sends it to its successor, and the successor to all others. They listen to it though they hear that master.
          schema: { type: string, pattern: '^[1-9][0-9]*/.' }
          example: 4/mx1l42v0-69c00c6a
        - name: Node-Port
          in: header
          description: |
            The port at which the sender listens. A master that does not answer where the list of members names it is
            looked for there.
          schema: { type: integer, minimum: 1, maximum: 65535 }
      responses:
        '200':
          description: What the secondary holds now
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Heartbeat' }
              examples:
                empty:
                  value: { nodeId: s1, bootId: B, logId: null, epoch: 0, length: 0 }
                prepared:
                  value:
                    nodeId: s1
                    bootId: B
                    logId: L
                    epoch: 1
                    length: 6
                    held: 0
                    writer: W
                    lastEpoch: 1
                    lastWriter: W
                    agreed: true
                    complete: true
                notListenedTo:
                  value:
                    nodeId: b
                    bootId: B
                    logId: L
                    epoch: 4
                    length: 6
                    held: 0
                    writer: W
                    lastEpoch: 4
                    lastWriter: W
                    agreed: false
                    complete: true
                    members: 9qBvS1xHbT5_rXq0
                    list:
                      logId: L
                      epoch: 4
                      writer: W
                      version: 0
                      members: [{ id: a, url: 'http://a:8080', disk: 'first:a' }]
                    disk: 'first:b'
                    master: { id: a, epoch: 4 }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409':
          description: |
            No log has begun, and the member that asks was configured with other members; or it runs a version that does not
            know that they have changed; or it belongs to another cluster
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/MembersMismatchProblem'
                  - $ref: '#/components/schemas/OtherClusterProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /replicate:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    post:
      tags: [secondary]
      operationId: pushFrames
      summary: Push frames; between nodes
      description: |
        Answers with an ack for each frame, in order, as soon as the frame is applied. A refusal before the first ack
        is an HTTP status; a later one ends the answer.
      security: [{}, { clusterToken: [] }]
      requestBody:
        required: true
        content:
          application/x-ndjson:
            schema: { type: string }
            x-item-schema: { $ref: '#/components/schemas/Frame' }
            example: |
              {"logId":"L","epoch":1,"from":5,"messages":["Msg5","Msg6"],"keys":{"6":"client-key"}}
      responses:
        '200':
          description: Acks
          headers:
            Cache-Control: { $ref: '#/components/headers/Streamed' }
          content:
            application/x-ndjson:
              schema: { type: string }
              x-item-schema: { $ref: '#/components/schemas/Ack' }
              example: |
                {"bootId":"B","logId":"L","epoch":1,"length":6}
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409':
          description: The frame does not fit this node's log; nothing was changed
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/DivergedProblem'
                  - $ref: '#/components/schemas/GapProblem'
                  - $ref: '#/components/schemas/StaleEpochProblem'
                  - $ref: '#/components/schemas/LogMismatchProblem'
                  - $ref: '#/components/schemas/BootMismatchProblem'
                  - $ref: '#/components/schemas/EpochsMissingProblem'
              example:
                type: /problems/gap
                title: The frame is too far ahead
                status: 409
                detail: this node shows 4 messages, and the frame is too far ahead to hold
                length: 4
                requestId: 6b1f0c2d-5
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '500':
          description: An injected fault, or a defect
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/InjectedFaultProblem'
                  - $ref: '#/components/schemas/InternalErrorProblem'
        '503':
          description: Too many frames are arriving, or the node is stopping
          headers:
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
        '507':
          description: The disk is full
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/LogFullProblem' }
        default: { $ref: '#/components/responses/AnyRequest' }
    get:
      tags: [secondary]
      operationId: fetchFrames
      summary: Fetch the log as frames; between nodes
      description: There is at least one frame, perhaps without messages; the first one has the epochs.
      security: [{}, { clusterToken: [] }]
      parameters:
        - $ref: '#/components/parameters/From'
      responses:
        '200':
          description: Frames
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
            Log-Length: { $ref: '#/components/headers/LogLength' }
          content:
            application/x-ndjson:
              schema: { type: string }
              x-item-schema: { $ref: '#/components/schemas/FetchedFrame' }
              example: |
                {"logId":"L","epoch":1,"writer":"W","from":5,"epochs":[[1,1]],"writers":["W"],"messages":["Msg5"]}
        '400': { $ref: '#/components/responses/BadRange' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404':
          description: This node has no log yet, or is a master
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/NotFoundProblem' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /handover:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    post:
      tags: [member]
      operationId: handOver
      summary: Let another member become the master
      description: |
        The master takes no appends until the other member has all that it has, lets it stand at once, and becomes its
        secondary. Appends that come meanwhile wait, and are then answered as on a secondary. If it does not come about
        within `ELECTION_TIMEOUT_MS`, the master goes on. A request with an `Origin`, as browsers send it, must be
        JSON, so that no foreign web page can move the master.
      security: [{}, { clusterToken: [] }]
      requestBody:
        required: false
        description: At most 16 KiB; without a body the master chooses.
        content:
          application/json:
            schema: { $ref: '#/components/schemas/HandoverRequest' }
            example: { to: b }
      responses:
        '200':
          description: The other member is the master, or this one is and was to be
          content:
            application/json:
              schema: { $ref: '#/components/schemas/NewMaster' }
              example: { master: b, epoch: 5 }
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '503':
          description: It has not come about in time; or this node is not the master and knows of none
          headers:
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/HandoverFailedProblem'
                  - $ref: '#/components/schemas/NoMasterProblem'
              example:
                type: /problems/handover-failed
                title: The master has not changed
                status: 503
                detail: b is not complete, or has not all messages
                requestId: 6b1f0c2d-7
        default: { $ref: '#/components/responses/AnyRequest' }

  /recovery:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    post:
      tags: [member]
      operationId: acceptLoss
      summary: Take over with the members that answer, though messages may be lost
      description: |
        For an operator who knows that the disks of too many members are lost for good, so that no member can be elected.
        The node takes over the best log of all that answer under the names of members, and makes these the members, also
        those with new disks. A majority must answer: start nodes without data under the lost names first.
      security: [{}, { clusterToken: [] }]
      requestBody:
        required: true
        description: At most 16 KiB.
        content:
          application/json:
            schema: { $ref: '#/components/schemas/RecoveryRequest' }
            example: { acceptLoss: true }
      responses:
        '200':
          description: This node is the master
          content:
            application/json:
              schema: { $ref: '#/components/schemas/NewMaster' }
              example: { master: a, epoch: 5 }
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '503':
          description: It has not taken over; there is a master, or it could not
          headers:
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/NotRecoveredProblem' }
              example:
                type: /problems/not-recovered
                title: This node has not taken over
                status: 503
                detail: 'there is a master: b'
                requestId: 6b1f0c2d-8
        default: { $ref: '#/components/responses/AnyRequest' }

  /members:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readMembers
      summary: Who the members are, and who only reads
      description: |
        The newest list that the node has. It asks the master for the readers; there are none in its answer if no master
        tells it. Where no master is elected, the master knows its secondaries, and the other nodes know nobody.
      security: [{}, { apiToken: [] }]
      responses:
        '200':
          description: The members and readers
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Membership' }
              examples:
                elected:
                  value:
                    epoch: 4
                    version: 2
                    members:
                      - { id: a, url: 'http://a:8080', disk: 'first:a' }
                      - { id: b, url: 'http://b:8080', disk: 7d0c5f7e-52cf-4a0e-a3a8-0f4a8e7f3a52 }
                      - { id: c, url: 'http://c:8080', disk: null }
                    readers: [{ id: r1, url: 'http://10.0.0.7:8081' }]
                fixed:
                  value:
                    epoch: 1
                    version: 0
                    members: [{ id: master }, { id: s1, url: 'http://s1:8081' }]
                    readers: []
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /members/{id}:
    parameters:
      - $ref: '#/components/parameters/RequestId'
      - $ref: '#/components/parameters/MemberId'
    put:
      tags: [master, secondary]
      operationId: addMember
      summary: Make a reader a member
      description: |
        Only on the master. Waits until the reader has all that is committed, and then until a majority of the new list
        has it; 5 s, or as `Prefer` says. May be repeated.
      security: [{}, { clusterToken: [] }]
      parameters:
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200': { $ref: '#/components/responses/Changed' }
        '202': { $ref: '#/components/responses/Changing' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404':
          description: The master knows no reader of this name
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/NoSuchReaderProblem' }
        '409':
          description: It cannot be a member, or not now; nothing has changed
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/ChangeUnderWayProblem'
                  - $ref: '#/components/schemas/FixedMembersProblem'
                  - $ref: '#/components/schemas/NoDiskProblem'
                  - $ref: '#/components/schemas/OldMemberProblem'
                  - $ref: '#/components/schemas/ReaderBehindProblem'
                  - $ref: '#/components/schemas/TooFewMembersProblem'
              example:
                type: /problems/reader-behind
                title: The reader has not caught up
                status: 409
                detail: the reader has 40 of the 5000 messages that are committed
                length: 40
                needed: 5000
                requestId: 6b1f0c2d-11
        '421': { $ref: '#/components/responses/NotMaster' }
        '503': { $ref: '#/components/responses/NoWritingMaster' }
        default: { $ref: '#/components/responses/AnyRequest' }
    delete:
      tags: [master, secondary]
      operationId: removeMember
      summary: Make a member a reader, which may be stopped
      description: |
        Only on the master, which cannot remove itself. Waits until a majority of the new list has it; 5 s, or as `Prefer`
        says. May be repeated, since a name that is not in the list is none that has to go.
      security: [{}, { clusterToken: [] }]
      parameters:
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200': { $ref: '#/components/responses/Changed' }
        '202': { $ref: '#/components/responses/Changing' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '409':
          description: It has to stay, at least now; nothing has changed
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/ChangeUnderWayProblem'
                  - $ref: '#/components/schemas/FixedMembersProblem'
                  - $ref: '#/components/schemas/IsMasterProblem'
                  - $ref: '#/components/schemas/OldMemberProblem'
                  - $ref: '#/components/schemas/TooFewMembersProblem'
        '421': { $ref: '#/components/responses/NotMaster' }
        '503': { $ref: '#/components/responses/NoWritingMaster' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /readers:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    post:
      tags: [master, secondary]
      operationId: announceReader
      summary: Ask for the log, as a node that joins by itself does; between nodes
      description: |
        The master looks whether this node answers at its address, and sends it the log from then on. Another node says who
        the master is. Without `CLUSTER_TOKEN` it works between loopback addresses only.
      security: [{}, { clusterToken: [] }]
      requestBody:
        required: true
        description: At most 16 KiB.
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Announcement' }
            example: { id: r1, bootId: B, port: 8081 }
      responses:
        '200':
          description: The master sends the log; or the reader must ask the one that is named
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/Joined'
                  - $ref: '#/components/schemas/NotJoined'
              examples:
                joined:
                  value: { joined: true, master: { id: a, epoch: 4 }, reader: { id: r1, url: 'http://10.0.0.7:8081' } }
                elsewhere:
                  value: { joined: false, master: { id: a, url: 'http://a:8080', epoch: 4 } }
        '400': { $ref: '#/components/responses/BadBody' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '409':
          description: |
            Another node that runs has this name, the master does not find this one at its address, or it belongs to another
            cluster
          headers:
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/NameTakenProblem'
                  - $ref: '#/components/schemas/NotReachableProblem'
                  - $ref: '#/components/schemas/OtherClusterProblem'
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '503': { $ref: '#/components/responses/NoWritingMaster' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /appends:
    parameters:
      - $ref: '#/components/parameters/RequestId'
      - $ref: '#/components/parameters/Prefer'
      - $ref: '#/components/parameters/AfterKey'
    post:
      tags: [master]
      operationId: passAppends
      summary: Append messages that have nothing to do with each other in one request
      description: |
        For programs and nodes that append much at the same time. Each message is an append of its own, with its own
        `Idempotency-Key`, and waits or is refused as if it had come alone. The answer has a line as soon as one is known:
        for appends in a row that got places one after the other, or for each that is refused. Elected masters take them at
        every member.
      security: [{}, { apiToken: [] }]
      requestBody:
        required: true
        description: At most 16 MiB.
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Appends' }
            example: { messages: [Msg1, Msg2], keys: [order-17, order-18], w: 2 }
          application/x-ndjson:
            schema: { type: string }
            x-item-schema:
              type: object
              description: 'A line of a bulk stream, handled like a request of its own. The response to `left` is a blank line'
              properties:
                messages: { type: array, items: { type: string } }
                keys: { type: array, items: { type: string } }
                key: { type: string }
                w: { $ref: '#/components/schemas/WriteConcern' }
                headers:
                  type: object
                  description: '`prefer`, `log-after-key`, `traceparent` and `x-request-id`, with the limits of those headers'
                  additionalProperties: { type: string }
                left:
                  { type: integer, minimum: 0, description: 'Alone: cancels the wait of the line that began with this append' }
            example: |
              {"messages":["Msg1","Msg2"],"keys":["order-17","order-18"],"w":2}
      responses:
        '200':
          description: What became of each
          headers:
            Cache-Control: { $ref: '#/components/headers/Streamed' }
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Accel-Buffering: { $ref: '#/components/headers/NoBuffering' }
          content:
            application/x-ndjson:
              schema: { type: string }
              x-item-schema:
                type: object
                required: [at, status, body]
                properties:
                  at: { type: integer, minimum: 0, description: 'Which append is the first of these, counted from 0' }
                  count: { type: integer, minimum: 1, description: 'How many they are' }
                  status: { type: integer, description: 'That of each, as `POST /messages` answers it' }
                  headers:
                    type: array
                    description: 'In a bulk stream: the headers of the log, names and values in turn'
                    items: { type: string }
                  body:
                    description: 'The receipt of the first, whose `seq` goes on by one; or the problem of each'
                    type: object
              example: |
                {"at":0,"count":2,"status":201,"body":{"seq":5,"epoch":1,"w":2,"acked":["master","s1"],"pending":[]}}
        '400':
          description: The request is not valid; nothing was appended
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/BadJsonProblem'
                  - $ref: '#/components/schemas/BadRequestProblem'
                  - $ref: '#/components/schemas/BadWProblem'
                  - $ref: '#/components/schemas/BadIdempotencyKeyProblem'
                  - $ref: '#/components/schemas/WExceedsClusterProblem'
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '412':
          description: The log lacks the append in `Log-After-Key`; nothing was appended
          headers:
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/OutOfOrderProblem'
                  - $ref: '#/components/schemas/PreconditionFailedProblem'
        '413': { $ref: '#/components/responses/ContentTooLarge' }
        '415': { $ref: '#/components/responses/UnsupportedMediaType' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '503':
          description: No master accepts appends now; nothing was appended
          headers:
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            Log-Committed: { $ref: '#/components/headers/LogCommitted' }
            Log-Id: { $ref: '#/components/headers/LogId' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/NoMasterProblem'
                  - $ref: '#/components/schemas/RecoveringProblem'
                  - $ref: '#/components/schemas/FencedProblem'
                  - $ref: '#/components/schemas/ReadOnlyProblem'
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /read-index:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [member]
      operationId: readIndex
      summary: The length that a linearizable read at another member must show; between nodes
      description: The master answers when it has made sure that no newer master was at work when the request came.
      security: [{}, { clusterToken: [] }]
      parameters:
        - name: waitMs
          in: query
          description: How long the master may take, in ms; default 5000.
          schema: { $ref: '#/components/schemas/Position' }
          example: 5000
      responses:
        '200':
          description: The length of the master's log when the request came; all of it is committed
          headers:
            Cache-Control: { $ref: '#/components/headers/NoStore' }
          content:
            application/json:
              schema:
                type: object
                required: [length, epoch]
                properties:
                  length: { $ref: '#/components/schemas/Count' }
                  epoch: { $ref: '#/components/schemas/Epoch' }
              example: { length: 3, epoch: 5 }
        '400': { $ref: '#/components/responses/BadRange' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '421': { $ref: '#/components/responses/NotMaster' }
        '503':
          description: Not confirmed in time, or not possible now
          headers:
            Cache-Control: { $ref: '#/components/headers/Uncached' }
            Retry-After: { $ref: '#/components/headers/RetryAfter' }
            X-Request-Id: { $ref: '#/components/headers/RequestId' }
          content:
            application/problem+json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/NotLinearizableProblem'
                  - $ref: '#/components/schemas/NoMasterProblem'
                  - $ref: '#/components/schemas/OverloadedProblem'
                  - $ref: '#/components/schemas/ShuttingDownProblem'
        default: { $ref: '#/components/responses/AnyRequest' }

  /:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readPage
      summary: A page for people; the master's shows the cluster live, a secondary's its own log
      parameters:
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: The page
          headers:
            Cache-Control: { $ref: '#/components/headers/NoCache' }
            Content-Security-Policy: { $ref: '#/components/headers/ContentSecurityPolicy' }
            ETag: { $ref: '#/components/headers/ETag' }
            Referrer-Policy: { $ref: '#/components/headers/NoReferrer' }
            X-Content-Type-Options: { $ref: '#/components/headers/NoSniffing' }
          content:
            text/html; charset=utf-8:
              schema: { type: string }
        '304':
          description: '`If-None-Match` has the tag of the present page'
          headers:
            Cache-Control: { $ref: '#/components/headers/NoCache' }
            Content-Security-Policy: { $ref: '#/components/headers/ContentSecurityPolicy' }
            ETag: { $ref: '#/components/headers/ETag' }
            Referrer-Policy: { $ref: '#/components/headers/NoReferrer' }
            X-Content-Type-Options: { $ref: '#/components/headers/NoSniffing' }
        '400': { $ref: '#/components/responses/BadRequest' }
        default: { $ref: '#/components/responses/AnyRequest' }

  /openapi.json:
    parameters:
      - $ref: '#/components/parameters/RequestId'
    get:
      tags: [master, secondary]
      operationId: readDescription
      summary: This document
      parameters:
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: The description of the API
          headers:
            Cache-Control: { $ref: '#/components/headers/NoCache' }
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/json:
              schema:
                type: object
                required: [openapi, info, paths, components]
                properties:
                  openapi: { type: string }
                  info: { type: object }
                  paths: { type: object }
                  components: { type: object }
                additionalProperties: true
        '304':
          description: '`If-None-Match` has the tag of the present description'
          headers:
            Cache-Control: { $ref: '#/components/headers/NoCache' }
            ETag: { $ref: '#/components/headers/ETag' }
        '400': { $ref: '#/components/responses/BadRequest' }
        default: { $ref: '#/components/responses/AnyRequest' }

x-otherwise:
  description: The answers to a path or a method that is not described.
  responses:
    '404': { $ref: '#/components/responses/NotFound' }
    '405': { $ref: '#/components/responses/MethodNotAllowed' }
    default: { $ref: '#/components/responses/AnyRequest' }

components:
  securitySchemes:
    apiToken:
      type: http
      scheme: bearer
      description: The `API_TOKEN` of the node, if it is set.
    clusterToken:
      type: http
      scheme: bearer
      description: The `CLUSTER_TOKEN` of the cluster, if it is set.

  parameters:
    Seq:
      name: seq
      in: path
      required: true
      schema: { $ref: '#/components/schemas/Position' }
      example: 3
    SecondaryId:
      name: id
      in: path
      required: true
      description: The name of a secondary, as in `/health`.
      schema: { type: string, minLength: 1 }
      example: s2
    MemberId:
      name: id
      in: path
      required: true
      description: The name of a node, as in `/members`.
      schema: { type: string, minLength: 1 }
      example: d
    From:
      name: from
      in: query
      description: The seq of the first message; default the first one that is kept.
      schema: { $ref: '#/components/schemas/Position' }
      example: 3
    Last:
      name: last
      in: query
      description: |
        In place of `from`: so many of the newest messages that `readConcern` allows, or fewer if there are fewer. A node that
        is still filling waits until it has them, as for `minSeq`. Events with 0 begin with the next message, and include
        every message appended after the response headers. A complete node that no master has contacted for 3 s, and a read-only
        fixed master, count from their own end.
      schema: { $ref: '#/components/schemas/Count' }
      example: 10
    Since:
      name: since
      in: query
      description: |
        In place of `from`, from the first message with this time or a later one on: a time as in RFC 3339, also without its
        seconds; seconds since 1970; or how long ago, as `10m`, `1h` or `2d`. Without a time zone it is refused.
      schema: { type: string }
      example: '2026-12-24T18:00:00Z'
    Limit:
      name: limit
      in: query
      description: The largest number of messages; default all.
      schema: { $ref: '#/components/schemas/Position' }
      example: 100
    MinSeq:
      name: minSeq
      in: query
      description: |
        A read barrier: the node answers when it shows this seq, or with 503 after the preferred wait (default 5 s).
      schema: { $ref: '#/components/schemas/Position' }
      example: 42
    Prefer:
      name: Prefer
      in: header
      description: |
        RFC 7240: `wait=N` waits at most N seconds, `respond-async` not at all. `wait=0.5`, `wait=5s` and `wait=500ms` are
        read as well; any other `wait` gets 400 `bad-request`. Unknown preferences are ignored.
      schema: { type: string }
      example: wait=5
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        1 to 255 printable ASCII characters, with or without double quotes. The log has the message of a key only
        once; a repeat gets the same seq, and waits for its own `w`.
      schema: { type: string, pattern: '^[\x20-\x7e]+$' }
      example: '"order-17"'
    AfterKey:
      name: Log-After-Key
      in: header
      description: |
        The idempotency key of an earlier append. If the log has no append with this key, the request is rejected with 412
        `out-of-order`. A client that pipelines appends uses it to keep their order across a failover.
      schema: { type: string, pattern: '^[\x20-\x7e]+$' }
    IfMatch:
      name: If-Match
      in: header
      description: |
        The entity tag of the whole log, as it was read: nothing is done if the log has changed since, but 412
        `precondition-failed` is the answer. `*` is true for any resource that exists, on every path. `If-Unmodified-Since` is
        ignored.
      schema: { type: string }
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: Entity tags, or `*`; 304 if one is the tag of the present content.
      schema: { type: string }
    ReadConcern:
      name: readConcern
      in: query
      description: |
        `local`: all that the node shows. `majority`: only what it knows to be committed, which no later master can
        take back; `minSeq` then waits until that seq is committed. `linearizable`: what is committed, and with it all
        that was acknowledged at `majority` before the request came. The node confirms that with the other nodes; if it
        cannot within the preferred wait (default 5 s), it answers 503 `not-linearizable`. A secondary of a cluster
        that elects no master refuses it with 400. In any case.
      schema: { type: string, enum: [local, majority, linearizable], default: local }
    LastEventId:
      name: Last-Event-ID
      in: header
      description: |
        Only for events, and takes precedence over `from` and `last`: the id of the last event that the reader has seen. A seq
        alone, or 0, is a position in any log.
      schema: { $ref: '#/components/schemas/EventId' }
    LastEventIdInQuery:
      name: lastEventId
      in: query
      description: With events; the same, from stand-ins for `EventSource` that cannot set a header.
      schema: { $ref: '#/components/schemas/EventId' }
    Traceparent:
      name: traceparent
      in: header
      description: |
        W3C Trace Context: the nodes log the append, and its arrival at each secondary, with it. An invalid one is
        ignored.
      schema: { type: string }
      example: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
    RequestId:
      name: X-Request-Id
      in: header
      description: |
        Identifies this request in problems and logs. It must be one word of ASCII of at most 128 characters; otherwise
        the node uses an id of its own.
      schema: { type: string }
      example: req-1

  requestBodies:
    FaultChanges:
      required: true
      description: At most 16 KiB.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/FaultChanges' }
          example: { delayMs: 2000 }

  headers:
    RequestId:
      required: true
      description: As in the body.
      schema: { $ref: '#/components/schemas/RequestId' }
    RetryAfter:
      required: true
      description: After how many seconds the request may be repeated.
      schema: { type: integer, minimum: 1 }
    Location:
      required: true
      description: The path of the message, or of the first one of the batch.
      schema: { type: string, pattern: '^/messages/[1-9][0-9]*$' }
      example: /messages/3
    PreferenceApplied:
      description: The preference about waiting that was applied, if there was one.
      schema: { $ref: '#/components/schemas/Preference' }
    PreferenceAppliedAlways:
      required: true
      description: The preference about waiting that was applied.
      schema: { $ref: '#/components/schemas/Preference' }
    LogLength:
      required: true
      description: The seq of the last message that the node shows.
      schema: { $ref: '#/components/schemas/Count' }
    LogCommitted:
      description: |
        Up to where the node knows its log to be committed, which no later master can take back. Not in a refusal that
        does not depend on the log.
      schema: { $ref: '#/components/schemas/Count' }
    LogCommittedAlways:
      required: true
      description: Up to where the node knows its log to be committed, which no later master can take back.
      schema: { $ref: '#/components/schemas/Count' }
    LogStart:
      description: The seq of the first message that the node keeps. Not in a refusal that does not depend on the log.
      schema: { $ref: '#/components/schemas/Position' }
    LogStartAlways:
      required: true
      description: The seq of the first message that the node keeps; 1 if none was trimmed.
      schema: { $ref: '#/components/schemas/Position' }
    LogEpoch:
      required: true
      description: |
        The epoch of the newest master whose log this is. In one run of a node the log only grows while its epoch is
        the same, unless two masters took the same epoch.
      schema: { $ref: '#/components/schemas/Count' }
    ETag:
      required: true
      schema: { $ref: '#/components/schemas/EntityTag' }
    LogId:
      description: The id of the log, percent-encoded; not if the node has no log yet.
      schema: { type: string, minLength: 1, pattern: "^[A-Za-z0-9\\-_.!~*'()%]+$" }
    Vary:
      description: On paths with several media types every answer depends on `Accept`, also a refusal.
      schema: { const: Accept }
    VaryAlways:
      required: true
      description: The media type depends on `Accept`.
      schema: { const: Accept }
    NoCache:
      required: true
      description: A cache must revalidate it by its tag.
      schema: { const: no-cache }
    NoStore:
      required: true
      description: It must not be cached.
      schema: { const: no-store }
    Uncached:
      description: In answers to GET, which must not be cached.
      schema: { const: no-store }
    Streamed:
      required: true
      description: It must not be cached, nor compressed on its way, for that would hold lines back.
      schema: { const: 'no-store, no-transform' }
    NoBuffering:
      description: Tells nginx not to buffer the response, so that each event or line arrives at once.
      schema: { const: 'no' }
    Allow:
      required: true
      description: The methods of this path.
      schema: { type: string, pattern: '^(GET|HEAD|POST|PUT|DELETE)(, (GET|HEAD|POST|PUT|DELETE))*$' }
    WwwAuthenticate:
      required: true
      schema: { const: 'Bearer realm="replicated-log"' }
    AcceptedType:
      required: true
      description: The media type that a body must have (RFC 9110, 15.5.16).
      schema: { type: string, enum: [application/json, application/x-ndjson] }
    ContentSecurityPolicy:
      required: true
      description: Permits this page's own script and style, and requests to the nodes of this cluster only.
      schema: { type: string, pattern: "^default-src 'none'; " }
    NoReferrer:
      required: true
      schema: { const: no-referrer }
    NoSniffing:
      required: true
      schema: { const: nosniff }

  responses:
    Ok:
      description: It is so
      headers:
        Cache-Control: { $ref: '#/components/headers/NoStore' }
      content:
        application/json:
          schema:
            type: object
            required: [status]
            properties:
              status: { const: ok }
          example: { status: ok }
    Faults:
      description: The present faults
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Faults' }
          example: { delayMs: 2000, errorRate: 0, errorAfterApplyRate: 0 }
    AnyRequest:
      description: Problems that any request may get
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        Vary: { $ref: '#/components/headers/Vary' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/BadRequestProblem'
              - $ref: '#/components/schemas/ForeignPageProblem'
              - $ref: '#/components/schemas/NotAcceptableProblem'
              - $ref: '#/components/schemas/RequestTimeoutProblem'
              - $ref: '#/components/schemas/PreconditionFailedProblem'
              - $ref: '#/components/schemas/ExpectationFailedProblem'
              - $ref: '#/components/schemas/HeadersTooLargeProblem'
              - $ref: '#/components/schemas/InternalErrorProblem'
          example:
            type: /problems/not-acceptable
            title: No acceptable media type can be produced
            status: 406
            detail: this can only be had as application/json
            available: [application/json]
            requestId: 6b1f0c2d-6
    BadRequest:
      description: The request is not valid, perhaps by an unknown query parameter
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Vary: { $ref: '#/components/headers/Vary' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/BadRequestProblem' }
    BadBody:
      description: The body, or the query, is not valid
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/BadJsonProblem'
              - $ref: '#/components/schemas/BadRequestProblem'
    BadRange:
      description: The query is not valid
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        Vary: { $ref: '#/components/headers/Vary' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/BadRangeProblem'
              - $ref: '#/components/schemas/BadRequestProblem'
    Unauthorized:
      description: The token is missing or wrong
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        WWW-Authenticate: { $ref: '#/components/headers/WwwAuthenticate' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/UnauthorizedProblem' }
    NotFound:
      description: Not on this node; perhaps on the other kind, or with another configuration
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/NotFoundProblem' }
    NoSuchMessage:
      description: The log is shorter
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/NoSuchMessageProblem' }
    Trimmed:
      description: The message is not kept any more
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        Vary: { $ref: '#/components/headers/Vary' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/TrimmedProblem' }
          example:
            type: /problems/trimmed
            title: The message is not kept any more
            status: 410
            detail: this log begins at seq 5001; older messages are trimmed
            start: 5001
            requestId: 6b1f0c2d-10
    MethodNotAllowed:
      description: The path has other methods; appends go to the master
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Allow: { $ref: '#/components/headers/Allow' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/MethodNotAllowedProblem' }
    ContentTooLarge:
      description: A message, the body, or a line of it is too large
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/ContentTooLargeProblem' }
    UnsupportedMediaType:
      description: Another media type, another charset than UTF-8, or compressed
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        Accept: { $ref: '#/components/headers/AcceptedType' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/UnsupportedMediaTypeProblem' }
    NotMaster:
      description: |
        This member is not the master; it names the one that is, and does not redirect. Requests of clients are passed on,
        so they get it only from older versions.
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Log-Committed: { $ref: '#/components/headers/LogCommitted' }
        Log-Id: { $ref: '#/components/headers/LogId' }
        Log-Start: { $ref: '#/components/headers/LogStart' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/NotMasterProblem' }
          example:
            type: /problems/not-master
            title: This node is not the master
            status: 421
            detail: ask the master, which is b at http://b:8080
            master: { id: b, url: 'http://b:8080', epoch: 5 }
            requestId: 6b1f0c2d-9
    Changed:
      description: So it is, and a majority of the list has it
      headers:
        Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Membership' }
    Changing:
      description: |
        The list is written, and counts on the master. The wait has ended before a majority had it, so a next master may
        not know it: repeat the request.
      headers:
        Preference-Applied: { $ref: '#/components/headers/PreferenceApplied' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Membership' }
    NoWritingMaster:
      description: The node knows of no master; or it is one that does not write yet, or does not any more
      headers:
        Retry-After: { $ref: '#/components/headers/RetryAfter' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/NoMasterProblem'
              - $ref: '#/components/schemas/RecoveringProblem'
              - $ref: '#/components/schemas/FencedProblem'
    NoAnswer:
      description: The secondary does not answer as it should
      headers:
        Cache-Control: { $ref: '#/components/headers/Uncached' }
        Retry-After: { $ref: '#/components/headers/RetryAfter' }
        X-Request-Id: { $ref: '#/components/headers/RequestId' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/NoAnswerProblem' }

  schemas:
    Count:
      type: integer
      minimum: 0
      maximum: 9007199254740991
    Position:
      type: integer
      minimum: 1
      maximum: 9007199254740991
    Epoch:
      description: |
        A number that every new master increases, up to 2^48. At the last one the names of the masters decide which
        is the newer one.
      type: integer
      minimum: 1
      maximum: 281474976710656
    EpochOrNone:
      description: An epoch, or 0 if there is none yet
      type: integer
      minimum: 0
      maximum: 281474976710656
    Name:
      description: The name of a node, a log, or an incarnation of one
      type: string
      minLength: 1
      maxLength: 255
    Message:
      description: Any Unicode text
      type: string
    WriteConcern:
      description: How many nodes must hold it, the master included; `all` is n, `majority` more than half.
      oneOf:
        - $ref: '#/components/schemas/Position'
        - { type: string, enum: [majority, all] }
    ExpectedLength:
      description: |
        Appends only if the log has so many messages when this one gets its position; else 412. A repeat under its key
        is answered as a repeat, whatever the length is then.
      $ref: '#/components/schemas/Count'
    AppendOne:
      type: object
      required: [message]
      properties:
        message: { $ref: '#/components/schemas/Message' }
        w: { $ref: '#/components/schemas/WriteConcern' }
        expectedLength: { $ref: '#/components/schemas/ExpectedLength' }
      additionalProperties: false
    AppendBatch:
      type: object
      required: [messages]
      properties:
        messages:
          type: array
          minItems: 1
          maxItems: 10000
          items: { $ref: '#/components/schemas/Message' }
        w: { $ref: '#/components/schemas/WriteConcern' }
        expectedLength: { $ref: '#/components/schemas/ExpectedLength' }
      additionalProperties: false

    Nodes:
      description: Distinct nodes, in the order of the configuration, the master first
      type: array
      uniqueItems: true
      items: { $ref: '#/components/schemas/Name' }
    ReceiptMembers:
      type: object
      required: [seq, epoch, w, acked, pending]
      properties:
        seq:
          description: The position of the message, or of the first of the batch
          $ref: '#/components/schemas/Position'
        epoch:
          description: Which incarnation of the master wrote it
          $ref: '#/components/schemas/Position'
        w:
          description: The requested write concern, as a number of nodes
          $ref: '#/components/schemas/Position'
        acked:
          description: The nodes that hold it now
          $ref: '#/components/schemas/Nodes'
        pending:
          description: The nodes that do not hold it yet
          $ref: '#/components/schemas/Nodes'
        count:
          description: The number of messages; only for a batch
          type: integer
          minimum: 1
          maximum: 10000
    Receipt:
      type: object
      allOf: [{ $ref: '#/components/schemas/ReceiptMembers' }]
    RepeatReceipt:
      type: object
      allOf: [{ $ref: '#/components/schemas/ReceiptMembers' }]
      required: [duplicate]
      properties:
        duplicate: { const: true }
    Unheld:
      description: The receipt of an append that is stored but whose `w` this node will not see hold
      type: object
      properties:
        appended: { const: true }
        seq: { $ref: '#/components/schemas/Position' }
        epoch: { $ref: '#/components/schemas/EpochOrNone' }
        w: { $ref: '#/components/schemas/Position' }
        acked: { $ref: '#/components/schemas/Nodes' }
        pending: { $ref: '#/components/schemas/Nodes' }
        count: { $ref: '#/components/schemas/Position' }
        duplicate: { const: true }

    Entry:
      type: object
      required: [seq, message]
      properties:
        seq: { $ref: '#/components/schemas/Position' }
        time: { $ref: '#/components/schemas/EntryTime' }
        message: { $ref: '#/components/schemas/Message' }
    EntryTime:
      description: |
        When the master gave the entry its position, by its clock; never before that of the entry before. It orders and
        decides nothing. Entries of older versions have none.
      type: string
      pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}[.][0-9]{3}Z$'
    HeldEntry:
      description: An entry, and which nodes hold it now
      type: object
      required: [seq, message, epoch, acked, pending]
      properties:
        seq: { $ref: '#/components/schemas/Position' }
        time: { $ref: '#/components/schemas/EntryTime' }
        message: { $ref: '#/components/schemas/Message' }
        epoch: { $ref: '#/components/schemas/Epoch' }
        acked: { $ref: '#/components/schemas/Nodes' }
        pending: { $ref: '#/components/schemas/Nodes' }
    EventId:
      description: |
        A seq, and short digests of the log and its writers, which identify the entry. Clients should not interpret it.
      type: string
      pattern: '^[0-9]{1,16}(-[A-Za-z0-9_.-]+)?$'
    LogEvent:
      oneOf:
        - $ref: '#/components/schemas/MessageEvent'
        - $ref: '#/components/schemas/ResetEvent'
        - $ref: '#/components/schemas/StartEvent'
    StartEvent:
      description: |
        The events begin behind this one; only with `last` or `since`, and if no message follows at once. It has no data, so
        an `EventSource` only notes its id.
      type: object
      required: [id]
      not: { required: [data] }
      properties:
        id: { $ref: '#/components/schemas/EventId' }
    MessageEvent:
      type: object
      required: [id, data]
      not: { required: [event] }
      properties:
        id: { $ref: '#/components/schemas/EventId' }
        data:
          type: string
          contentMediaType: application/json
          contentSchema: { $ref: '#/components/schemas/Entry' }
    ResetEvent:
      description: Entries that were sent from seq `from` on are no longer valid; the valid ones follow.
      type: object
      required: [id, event, data]
      properties:
        id: { $ref: '#/components/schemas/EventId' }
        event: { const: reset }
        data:
          type: string
          contentMediaType: application/json
          contentSchema: { $ref: '#/components/schemas/Reset' }
    Reset:
      type: object
      required: [from, logId, reason]
      properties:
        from:
          description: The first seq that may differ, or with which the log begins.
          type: integer
          minimum: 1
        logId:
          description: The log of the events that follow.
          type: string
        reason:
          description: '`cut`: entries of this log were cut off; `other-log`: it is another log; `trimmed`: it begins at `from`'
          type: string
          enum: [cut, other-log, trimmed]

    Member:
      type: object
      required: [id, url]
      properties:
        id: { $ref: '#/components/schemas/Name' }
        url: { type: string, pattern: '^https?://' }
    Members:
      description: All members
      type: array
      minItems: 1
      items: { $ref: '#/components/schemas/Member' }
    Disk:
      description: |
        The disk that has this seat, by the name that it was given when it was first used; null while the seat is vacant.
        That member counts in the number of members, and never answers.
      type: [string, 'null']
      minLength: 1
      maxLength: 255
    Membership:
      description: The members, by the list with this epoch and version, and the nodes that have the log and count for nothing
      type: object
      required: [epoch, version, members, readers]
      properties:
        epoch:
          description: That of the master which wrote the list; 0 for the configured one, before the log began
          $ref: '#/components/schemas/EpochOrNone'
        version:
          description: Counts the changes of this master
          $ref: '#/components/schemas/Count'
        members:
          type: array
          items:
            type: object
            required: [id]
            properties:
              id: { $ref: '#/components/schemas/Name' }
              url:
                description: Not of a master that is fixed, which does not know its own address
                type: string
                pattern: '^https?://'
              disk: { $ref: '#/components/schemas/Disk' }
        readers:
          type: array
          items: { $ref: '#/components/schemas/Member' }
    MemberList:
      description: A list of members as nodes send it to each other; the larger epoch, writer and version is the newer one
      type: object
      required: [logId, epoch, writer, version, members]
      properties:
        logId:
          description: The log whose members these are; null before it began
          $ref: '#/components/schemas/NameOrNull'
        epoch: { $ref: '#/components/schemas/EpochOrNone' }
        writer:
          description: The incarnation of the master that wrote it; empty before the log began
          type: string
        version: { $ref: '#/components/schemas/Count' }
        members:
          type: array
          maxItems: 100
          items:
            type: object
            required: [id, url, disk]
            properties:
              id: { $ref: '#/components/schemas/Name' }
              url: { type: string, pattern: '^https?://' }
              disk: { $ref: '#/components/schemas/Disk' }
    Appends:
      description: Appends that travel together
      type: object
      required: [messages]
      oneOf: [{ required: [keys] }, { required: [key] }]
      additionalProperties: false
      properties:
        messages: { type: array, minItems: 1, maxItems: 10000, items: { type: string } }
        keys:
          description: The idempotency key of each message
          type: array
          minItems: 1
          maxItems: 10000
          items: { type: string, pattern: '^[ -~]{1,255}$' }
        key:
          description: In place of `keys`, the messages are one append with this key, as a batch of `POST /messages`
          type: string
          pattern: '^[ -~]{1,255}$'
        w: { $ref: '#/components/schemas/WriteConcern' }
    Announcement:
      description: How a reader is called and reached. Unknown members are ignored, so that later versions can add some.
      type: object
      required: [id, bootId]
      anyOf:
        - required: [url]
        - required: [port]
      properties:
        id:
          description: Its name, which no other node that runs may have
          type: string
          pattern: '^[A-Za-z0-9._:\[\]-]{1,100}$'
        bootId:
          description: The incarnation that must answer there
          $ref: '#/components/schemas/Name'
        url:
          description: Where it is reached; by default at the address that the request comes from, with `port`
          type: string
          pattern: '^[Hh][Tt][Tt][Pp][Ss]?://[^/?#@]+/?$'
        port: { type: integer, minimum: 1, maximum: 65535 }
        secure:
          description: Whether it speaks https at that port
          type: boolean
        list:
          description: The members that it knows, unless it was told to join here; one of another cluster is refused
          $ref: '#/components/schemas/MemberList'
    Joined:
      type: object
      required: [joined, master, reader]
      properties:
        joined: { const: true }
        master:
          description: The node that answers
          type: object
          required: [id, epoch]
          properties:
            id: { $ref: '#/components/schemas/Name' }
            epoch: { $ref: '#/components/schemas/Epoch' }
        reader: { $ref: '#/components/schemas/Member' }
    NotJoined:
      type: object
      required: [joined, master]
      properties:
        joined: { const: false }
        master: { $ref: '#/components/schemas/KnownMaster' }
    KnownMaster:
      type: object
      required: [id, url, epoch]
      properties:
        id: { $ref: '#/components/schemas/Name' }
        url: { type: string, pattern: '^https?://' }
        epoch: { $ref: '#/components/schemas/Epoch' }
    KnownMasterOrNull:
      description: The master as far as the node knows; null if it knows of none
      anyOf:
        - $ref: '#/components/schemas/KnownMaster'
        - { type: 'null' }
    HandoverRequest:
      type: object
      properties:
        to:
          description: The member that is to be the master; default the first one that has all messages
          $ref: '#/components/schemas/Name'
      additionalProperties: false
    RecoveryRequest:
      type: object
      required: [acceptLoss]
      properties:
        acceptLoss:
          description: The operator knows that acknowledged messages may be lost
          const: true
      additionalProperties: false
    NewMaster:
      type: object
      required: [master, epoch]
      properties:
        master: { $ref: '#/components/schemas/Name' }
        epoch: { $ref: '#/components/schemas/Epoch' }

    Health:
      anyOf:
        - $ref: '#/components/schemas/MasterHealth'
        - $ref: '#/components/schemas/SecondaryHealth'
        - $ref: '#/components/schemas/CandidateHealth'
        - $ref: '#/components/schemas/ReaderHealth'
    HealthEvent:
      type: object
      required: [data]
      properties:
        data:
          type: string
          contentMediaType: application/json
          contentSchema: { $ref: '#/components/schemas/Health' }
    MasterHealth:
      type: object
      required:
        [status, nodeId, epoch, logId, start, length, committed, complete, quorum, waiting, secondaries, discarded]
      properties:
        status:
          description: '`degraded`: a secondary is not Healthy'
          type: string
          enum: [ok, degraded, read-only, recovering]
        nodeId: { $ref: '#/components/schemas/Name' }
        bootId:
          description: Which incarnation of the node answers; only of a member
          $ref: '#/components/schemas/Name'
        role:
          description: Only of a member
          const: master
        master:
          description: Only of a member, itself
          $ref: '#/components/schemas/KnownMaster'
        members:
          description: Only of a member
          $ref: '#/components/schemas/Members'
        epoch: { $ref: '#/components/schemas/EpochOrNone' }
        logId: { $ref: '#/components/schemas/NameOrNull' }
        start:
          description: The seq of the first message that it keeps
          $ref: '#/components/schemas/Position'
        length: { $ref: '#/components/schemas/Count' }
        committed:
          description: Up to where a majority holds the log, so that no later master can take it back
          $ref: '#/components/schemas/Count'
        complete:
          description: Whether it has lost nothing that it could have acknowledged; true once it has taken over
          type: boolean
        reason:
          description: While recovering, for which nodes it waits, and why
          type: string
          minLength: 1
        quorum:
          type: object
          required: [required, available, nodes]
          properties:
            required: { $ref: '#/components/schemas/Position' }
            available: { $ref: '#/components/schemas/Position' }
            nodes: { $ref: '#/components/schemas/Position' }
        waiting:
          description: How many clients wait for acks
          $ref: '#/components/schemas/Count'
        secondaries:
          type: array
          items: { $ref: '#/components/schemas/SeenSecondary' }
        readers:
          description: The nodes that have the log and count for nothing; absent without any
          type: array
          minItems: 1
          items: { $ref: '#/components/schemas/SeenSecondary' }
        discarded:
          description: The number of entries that were cut off its own log in this run
          $ref: '#/components/schemas/Count'
        fenced:
          description: Another master has taken over; the status is `read-only` for good
          type: object
          required: [byEpoch]
          properties:
            byEpoch:
              description: Null if it is not known
              type: [integer, 'null']
              minimum: 1
    SeenSecondary:
      description: A secondary or reader as its master sees it
      type: object
      required:
        [id, url, status, length, complete, sent, held, lag, lastSeenMsAgo, failures, nextAttemptInMs, lastError]
      properties:
        id: { $ref: '#/components/schemas/Name' }
        url: { type: string, pattern: '^https?://' }
        status:
          description: One that has not answered yet is Unhealthy
          type: string
          enum: [Healthy, Suspected, Unhealthy]
        length:
          description: Its acked length
          $ref: '#/components/schemas/Count'
        complete:
          description: Whether it has lost nothing that it could have acknowledged, as of its last heartbeat
          type: boolean
        sent:
          description: Up to where entries were sent, or have arrived
          $ref: '#/components/schemas/Count'
        held:
          description: How many it has received and does not show yet, as of its last heartbeat; null if it is not known
          $ref: '#/components/schemas/CountOrNull'
        lag:
          description: How many entries it has not acked; of an Unhealthy one, which is not heard, this is the least that it lacks
          $ref: '#/components/schemas/Count'
        lastSeenMsAgo: { $ref: '#/components/schemas/CountOrNull' }
        failures:
          description: The number of failed attempts in a row
          $ref: '#/components/schemas/Count'
        nextAttemptInMs: { $ref: '#/components/schemas/CountOrNull' }
        lastError: { type: [string, 'null'] }
    SecondaryHealth:
      type: object
      allOf: [{ $ref: '#/components/schemas/FollowerHealth' }]
      required: [status]
      properties:
        status: { const: ok }
        role:
          description: Only of a member
          const: secondary
    ReaderHealth:
      description: A node that has the log and counts for nothing
      type: object
      allOf: [{ $ref: '#/components/schemas/FollowerHealth' }]
      required: [status, role]
      properties:
        status: { const: ok }
        role: { const: reader }
    CandidateHealth:
      description: A member that asks the others whether it may be the master
      type: object
      allOf: [{ $ref: '#/components/schemas/FollowerHealth' }]
      required: [status, role, master]
      properties:
        status: { const: recovering }
        role: { const: candidate }
    FollowerHealth:
      type: object
      required: [nodeId, bootId, epoch, logId, start, length, committed, complete, held, discarded]
      properties:
        nodeId: { $ref: '#/components/schemas/Name' }
        bootId:
          description: Which incarnation of the node answers
          $ref: '#/components/schemas/Name'
        master:
          description: Only where the master is elected
          $ref: '#/components/schemas/KnownMasterOrNull'
        members:
          description: Only where the master is elected
          $ref: '#/components/schemas/Members'
        reason:
          description: Only of a member; why it was not elected when it stood last, or is the master no more
          type: string
          minLength: 1
        epoch:
          description: The highest epoch that it has heard of; 0 before the first
          $ref: '#/components/schemas/Count'
        logId: { $ref: '#/components/schemas/NameOrNull' }
        start:
          description: The seq of the first message that it keeps
          $ref: '#/components/schemas/Position'
        length: { $ref: '#/components/schemas/Count' }
        committed:
          description: Up to where it knows that no later master can take back what it shows
          $ref: '#/components/schemas/Count'
        complete:
          description: Whether it has lost nothing that it could have acknowledged
          type: boolean
        held:
          description: How many messages it has received and does not show yet
          $ref: '#/components/schemas/Count'
        discarded:
          description: The number of entries that were cut off in this run
          $ref: '#/components/schemas/Count'
    NameOrNull:
      type: [string, 'null']
      minLength: 1
      maxLength: 255
    CountOrNull:
      type: [integer, 'null']
      minimum: 0
      maximum: 9007199254740991

    Heartbeat:
      type: object
      required: [nodeId, bootId, logId, epoch, length]
      properties:
        nodeId: { $ref: '#/components/schemas/Name' }
        bootId: { $ref: '#/components/schemas/Name' }
        logId: { $ref: '#/components/schemas/NameOrNull' }
        epoch: { $ref: '#/components/schemas/EpochOrNone' }
        start:
          description: The seq with which its log begins, if it is trimmed
          $ref: '#/components/schemas/Position'
        length: { $ref: '#/components/schemas/Count' }
        held: { $ref: '#/components/schemas/Count' }
        receivedBytes:
          description: The received bytes of unfinished frames, if any, by which a master sees progress on a slow link
          $ref: '#/components/schemas/Count'
        writer:
          description: The writer of the highest epoch that it has seen
          $ref: '#/components/schemas/NameOrNull'
        lastEpoch:
          description: The newest epoch whose beginning it has, with all entries before; 0 if there is none
          $ref: '#/components/schemas/EpochOrNone'
        lastWriter: { $ref: '#/components/schemas/NameOrNull' }
        agreed:
          description: Whether its log was compared with that of this master
          type: boolean
        complete:
          description: Whether it has lost nothing that it could have acknowledged
          type: boolean
        members:
          description: Where the master is elected, a digest of the `MEMBERS` that the node was configured with
          $ref: '#/components/schemas/Name'
        list:
          description: Where the master is elected, the newest list of members that the node has
          $ref: '#/components/schemas/MemberList'
        disk:
          description: Where the master is elected, the name of its disk, by which lists name it
          $ref: '#/components/schemas/Name'
        calledAt:
          description: Where the member reaches the master that asks, if that is not where the master's list names it
          type: string
          pattern: '^https?://[^/]+$'
        cannotCall:
          description: Why the member cannot call the master that asks, if it cannot
          type: string
        master:
          description: The master that the member hears, so that it has not listened to the one that asked
          type: object
          required: [id, epoch]
          properties:
            id: { $ref: '#/components/schemas/Name' }
            epoch: { $ref: '#/components/schemas/Epoch' }
    Ack:
      type: object
      required: [bootId, logId, epoch, length]
      properties:
        bootId: { $ref: '#/components/schemas/Name' }
        logId: { $ref: '#/components/schemas/Name' }
        epoch: { $ref: '#/components/schemas/Epoch' }
        length: { $ref: '#/components/schemas/Count' }
        agreed:
          description: In the ack of a frame with `epochsMore`, after which the logs are not compared yet
          const: false
    EpochStarts:
      type: array
      items:
        type: array
        prefixItems:
          - $ref: '#/components/schemas/Epoch'
          - $ref: '#/components/schemas/Position'
        items: {}
        minItems: 2
        maxItems: 2
    Frame:
      description: A run of consecutive messages. Unknown members are ignored, so that later versions can add some.
      type: object
      required: [logId, epoch, from, messages]
      dependentRequired:
        epochsPart: [epochsOffset, epochsMore]
      properties:
        logId: { $ref: '#/components/schemas/Name' }
        epoch: { $ref: '#/components/schemas/Epoch' }
        writer:
          description: The incarnation of the master that wrote it; every frame of a master has it
          $ref: '#/components/schemas/NameOrNull'
        bootId:
          description: The incarnation of the secondary that the stream is for; in a fetched frame, the one that sends it
          $ref: '#/components/schemas/Name'
        completeFrom:
          description: The length from which on that incarnation is complete; in a first frame
          $ref: '#/components/schemas/Count'
        committed:
          description: Up to where the sender's log is committed
          $ref: '#/components/schemas/Count'
        start:
          description: The seq with which the sender's log begins; default 1
          $ref: '#/components/schemas/Position'
        from:
          description: The seq of the first message
          $ref: '#/components/schemas/Position'
        messages:
          description: A frame without messages asks for the length of the log
          type: array
          maxItems: 100000
          items: { $ref: '#/components/schemas/Message' }
        keys:
          description: Idempotency keys, by seq, or by first and last seq (`6-9`) for the entries of one append
          type: object
          propertyNames: { pattern: '^[1-9][0-9]{0,15}(-[1-9][0-9]{0,15})?$' }
          additionalProperties: { type: string, pattern: '^[\x20-\x7e]{1,255}$' }
        times:
          description: When entries got their positions, in ms since 1970, each from its seq on up to the next; 0 for none
          type: object
          propertyNames: { pattern: '^[1-9][0-9]{0,15}$' }
          additionalProperties: { $ref: '#/components/schemas/Count' }
        traces:
          description: Trace contexts by seq; they only go to the logs of the nodes
        epochs:
          description: The (epoch, first seq) pairs of the sender's log; in a first frame
          $ref: '#/components/schemas/EpochStarts'
        epochsPart:
          description: |
            In place of `epochs`, a part of a long list. The first `epochsOffset` pairs are left out: earlier frames
            had them, or the receiver knows them; if it does not, it answers `epochs-missing`. With `epochsMore` the
            next frame has more pairs, and this one has no messages.
          $ref: '#/components/schemas/EpochStarts'
        epochsOffset: { $ref: '#/components/schemas/Count' }
        epochsMore: { type: boolean }
        epochsStart:
          description: |
            The seq with which the sender's log began when it took the list; default 1. Parts go together only if they
            have the same one.
          $ref: '#/components/schemas/Position'
        writers:
          description: For each of the epochs, the incarnation of the master that wrote it
          type: array
          items: { $ref: '#/components/schemas/NameOrNull' }
    FetchedFrame:
      type: object
      allOf: [{ $ref: '#/components/schemas/Frame' }]

    Faults:
      type: object
      required: [delayMs, errorRate, errorAfterApplyRate]
      allOf: [{ $ref: '#/components/schemas/FaultSettings' }]
      properties:
        reorder:
          description: Absent while it is false
          const: true
    FaultChanges:
      type: object
      allOf: [{ $ref: '#/components/schemas/FaultSettings' }]
      unevaluatedProperties: false
    FaultSettings:
      type: object
      properties:
        delayMs:
          description: How long a frame waits from its arrival until it is applied, in ms
          type: integer
          minimum: 0
          maximum: 2147483647
        errorRate:
          description: The probability that a frame fails before it is applied
          type: number
          minimum: 0
          maximum: 1
        errorAfterApplyRate:
          description: The probability that a frame is applied and its ack is lost
          type: number
          minimum: 0
          maximum: 1
        reorder:
          description: |
            Whether frames change places: every other one is held back until the next has come. So readers can see that a message
            stays hidden until the one before it is there.
          type: boolean

    EntityTag: { type: string, pattern: '^"[!#-~]*"$' }
    Preference: { type: string, pattern: '^(wait=[0-9]{1,13}([.][0-9]{1,3})?|respond-async)$' }
    RequestId: { type: string, pattern: '^[!-~]{1,128}$' }

    Problem:
      description: RFC 9457; `type` has the name of the problem
      type: object
      required: [type, title, status, detail, requestId]
      properties:
        type: { type: string, pattern: '^/problems/[a-z-]+$' }
        title: { type: string, minLength: 1 }
        status: { type: integer, minimum: 400, maximum: 599 }
        detail: { type: string, minLength: 1 }
        requestId:
          description: The client's `X-Request-Id`, or a new id
          $ref: '#/components/schemas/RequestId'
    BadJsonProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/bad-json }
        title: { type: string, examples: [The body is not valid JSON] }
        status: { const: 400 }
    BadRequestProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/bad-request }
        title: { type: string, examples: [The request is not valid] }
        status: { const: 400 }
    BadWProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/bad-w }
        title: { type: string, examples: [The write concern is not valid] }
        status: { const: 400 }
    BadRangeProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/bad-range }
        title: { type: string, examples: [The range is not valid] }
        status: { const: 400 }
    BadIdempotencyKeyProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/bad-idempotency-key }
        title: { type: string, examples: [The idempotency key is not valid] }
        status: { const: 400 }
    WExceedsClusterProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [n]
      properties:
        type: { const: /problems/w-exceeds-cluster }
        title: { type: string, examples: [The write concern asks for more nodes than there are] }
        status: { const: 400 }
        n:
          description: The number of nodes
          $ref: '#/components/schemas/Position'
    UnauthorizedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/unauthorized }
        title: { type: string, examples: [A valid bearer token is required] }
        status: { const: 401 }
    ForeignPageProblem:
      description: |
        A browser has sent the request, for a web page that may be of another site. Only where no token is needed.
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/foreign-page }
        title: { type: string, examples: [A web page of another site may not do this] }
        status: { const: 403 }
    NotFoundProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/not-found }
        title: { type: string, examples: [There is nothing here] }
        status: { const: 404 }
    NoSuchMessageProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [length]
      properties:
        type: { const: /problems/not-found }
        title: { type: string, examples: [There is nothing here] }
        status: { const: 404 }
        length:
          description: The seq of the last message that the node shows
          $ref: '#/components/schemas/Count'
    TrimmedProblem:
      type: object
      allOf:
        - $ref: '#/components/schemas/Problem'
        - $ref: '#/components/schemas/Unheld'
      required: [start]
      properties:
        type: { const: /problems/trimmed }
        title: { type: string, examples: [The message is not kept any more] }
        status: { const: 410 }
        start:
          description: The seq of the first message that the node keeps
          $ref: '#/components/schemas/Position'
    Trimmed:
      type: object
      required: [start]
      properties:
        start:
          description: The seq of the first message that is kept
          $ref: '#/components/schemas/Position'
    MethodNotAllowedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/method-not-allowed }
        title: { type: string, examples: [The method is not allowed here] }
        status: { const: 405 }
    NotAcceptableProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [available]
      properties:
        type: { const: /problems/not-acceptable }
        title: { type: string, examples: [No acceptable media type can be produced] }
        status: { const: 406 }
        available:
          description: The available media types
          type: array
          minItems: 1
          items: { type: string }
    RequestTimeoutProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/request-timeout }
        title: { type: string, examples: [The request took too long to arrive] }
        status: { const: 408 }
    DivergedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [seq, length]
      properties:
        type: { const: /problems/diverged }
        title: { type: string, examples: [Another message has this position] }
        status: { const: 409 }
        seq:
          description: The first seq at which the messages differ
          $ref: '#/components/schemas/Position'
        length: { $ref: '#/components/schemas/Count' }
    GapProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [length]
      properties:
        type: { const: /problems/gap }
        title: { type: string, examples: [The frame is too far ahead] }
        status: { const: 409 }
        length:
          description: The seq of the last message that the node shows
          $ref: '#/components/schemas/Count'
    StaleEpochProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [epoch]
      properties:
        type: { const: /problems/stale-epoch }
        title: { type: string, examples: [A newer master has written here] }
        status: { const: 409 }
        epoch:
          description: The highest epoch that the node has seen
          $ref: '#/components/schemas/Count'
    LogMismatchProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [logId]
      properties:
        type: { const: /problems/log-mismatch }
        title: { type: string, examples: [This node holds another log] }
        status: { const: 409 }
        logId:
          description: The log of this node
          $ref: '#/components/schemas/Name'
    BootMismatchProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [bootId]
      properties:
        type: { const: /problems/boot-mismatch }
        title: { type: string, examples: [This is another incarnation of the node] }
        status: { const: 409 }
        bootId:
          description: The present incarnation of the node
          $ref: '#/components/schemas/Name'
    MembersMismatchProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [members]
      properties:
        type: { const: /problems/members-mismatch }
        title: { type: string, examples: [The lists of members differ] }
        status: { const: 409 }
        members:
          description: The members of this node, as in `MEMBERS`
          type: string
          minLength: 1
    OtherClusterProblem:
      description: 'Its list of members names other nodes than this one knows, by the same names'
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [reason]
      properties:
        type: { const: /problems/other-cluster }
        title: { type: string, examples: [This node belongs to another cluster] }
        status: { const: 409 }
        reason: { description: 'The same as `detail`', type: string }
    FixedMembersProblem:
      description: 'The master is not elected: change `SECONDARIES`, and start it again'
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/fixed-members }
        title: { type: string, examples: [The members of this cluster are configured] }
        status: { const: 409 }
    ChangeUnderWayProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/change-under-way }
        title: { type: string, examples: [Another change of the members is under way] }
        status: { const: 409 }
    IsMasterProblem:
      description: Let it hand over first
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/is-master }
        title: { type: string, examples: [The master cannot be removed] }
        status: { const: 409 }
    OldMemberProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/old-member }
        title: { type: string, examples: [A member runs an older version] }
        status: { const: 409 }
    NoDiskProblem:
      description: The reader runs without `DATA_DIR`
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/no-disk }
        title: { type: string, examples: [A member needs a disk] }
        status: { const: 409 }
    NameTakenProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/name-taken }
        title: { type: string, examples: [Another node has this name] }
        status: { const: 409 }
    NotReachableProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [id, url]
      properties:
        type: { const: /problems/not-reachable }
        title: { type: string, examples: [The master cannot reach the reader] }
        status: { const: 409 }
        id: { $ref: '#/components/schemas/Name' }
        url:
          description: Where the master has looked for it
          type: string
          pattern: '^https?://'
    ReaderBehindProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [length, needed]
      properties:
        type: { const: /problems/reader-behind }
        title: { type: string, examples: [The reader has not caught up] }
        status: { const: 409 }
        length:
          description: How many messages it holds
          $ref: '#/components/schemas/Count'
        needed:
          description: How many it must hold
          $ref: '#/components/schemas/Count'
    TooFewMembersProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [required, available]
      properties:
        type: { const: /problems/too-few-members }
        title: { type: string, examples: [Too few members would be available] }
        status: { const: 409 }
        required: { $ref: '#/components/schemas/Position' }
        available:
          description: How many of the new list answer now
          $ref: '#/components/schemas/Count'
    NoSuchReaderProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [id]
      properties:
        type: { const: /problems/no-such-reader }
        title: { type: string, examples: [There is no such reader] }
        status: { const: 404 }
        id:
          description: The name that was asked for
          type: string
    EpochsMissingProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/epochs-missing }
        title: { type: string, examples: [The two logs have not been compared yet] }
        status: { const: 409 }
    ContentTooLargeProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [limit]
      properties:
        type: { const: /problems/content-too-large }
        title: { type: string, examples: [The content is too large] }
        status: { const: 413 }
        limit:
          description: The largest message, body or line, in bytes
          $ref: '#/components/schemas/Count'
    UnsupportedMediaTypeProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/unsupported-media-type }
        title: { type: string, examples: [The media type is not supported] }
        status: { const: 415 }
    ExpectationFailedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/expectation-failed }
        title: { type: string, examples: [The expectation cannot be met] }
        status: { const: 417 }
    NotMasterProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [master]
      properties:
        type: { const: /problems/not-master }
        title: { type: string, examples: [This node is not the master] }
        status: { const: 421 }
        master: { $ref: '#/components/schemas/KnownMaster' }
    LengthDiffersProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [length]
      properties:
        type: { const: /problems/length-differs }
        title: { type: string, examples: [The log has another length] }
        status: { const: 412 }
        length:
          description: How many messages the log has
          $ref: '#/components/schemas/Count'
    PreconditionFailedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/precondition-failed }
        title: { type: string, examples: [A condition of the request is not met] }
        status: { const: 412 }
    OutOfOrderProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/out-of-order }
        title: { type: string, examples: [The log does not have the preceding append] }
        status: { const: 412 }
    IdempotencyKeyReusedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [seq]
      properties:
        type: { const: /problems/idempotency-key-reused }
        title: { type: string, examples: [The idempotency key belongs to another message] }
        status: { const: 422 }
        seq:
          description: The seq of the other message
          $ref: '#/components/schemas/Position'
    HeadersTooLargeProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/headers-too-large }
        title: { type: string, examples: [The headers are too large] }
        status: { const: 431 }
    InternalErrorProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/internal-error }
        title: { type: string, examples: [Something went wrong inside] }
        status: { const: 500 }
    InjectedFaultProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [applied]
      properties:
        type: { const: /problems/injected-fault }
        title: { type: string, examples: [An injected fault] }
        status: { const: 500 }
        applied: { type: boolean }
    NotCaughtUpProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [length, minSeq]
      properties:
        type: { const: /problems/not-caught-up }
        title: { type: string, examples: [This node does not show that message yet] }
        status: { const: 503 }
        length:
          description: The seq of the last message that the node shows
          $ref: '#/components/schemas/Count'
        minSeq: { $ref: '#/components/schemas/Position' }
        committed:
          description: Up to where it knows them to be committed; only with `readConcern=majority`
          $ref: '#/components/schemas/Count'
    NoAnswerProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/no-answer }
        title: { type: string, examples: [The secondary does not answer] }
        status: { const: 503 }
    NotReadyProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/not-ready }
        title: { type: string, examples: [Not ready yet] }
        status: { const: 503 }
    NotLinearizableProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/not-linearizable }
        title: { type: string, examples: [The read could not be confirmed in time] }
        status: { const: 503 }
    HandoverFailedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/handover-failed }
        title: { type: string, examples: [The master has not changed] }
        status: { const: 503 }
    NotRecoveredProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/not-recovered }
        title: { type: string, examples: [This node has not taken over] }
        status: { const: 503 }
    NoMasterProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [reason]
      properties:
        type: { const: /problems/no-master }
        title: { type: string, examples: [No master is known] }
        status: { const: 503 }
        reason:
          description: Why this node was not elected when it stood last, or null
          type: [string, 'null']
    MaybeAppendedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [appended, key]
      properties:
        type: { const: /problems/maybe-appended }
        title: { type: string, examples: ['It may have been appended: repeat it with this key'] }
        status: { const: 504 }
        appended: { const: unknown }
        key:
          description: The `Idempotency-Key` to repeat it with; that of the client, if it has sent one
          $ref: '#/components/schemas/Name'
    OverloadedProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [limit]
      properties:
        type: { const: /problems/overloaded }
        title: { type: string, examples: [Too much is waiting] }
        status: { const: 503 }
        limit:
          description: The largest number of waiting clients, or of bytes
          $ref: '#/components/schemas/Count'
        appended:
          description: An earlier request with this `Idempotency-Key` has appended it; only this one cannot wait
          const: true
    RecoveringProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [reason]
      properties:
        type: { const: /problems/recovering }
        title: { type: string, examples: [The master is recovering its log] }
        status: { const: 503 }
        reason:
          description: Why the log has not been found yet, or null
          type: [string, 'null']
    FencedProblem:
      type: object
      allOf:
        - $ref: '#/components/schemas/Problem'
        - $ref: '#/components/schemas/Unheld'
      required: [epoch]
      properties:
        type: { const: /problems/fenced }
        title: { type: string, examples: [Another master has taken over] }
        status: { const: 503 }
    ReadOnlyProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      required: [required, available, missing]
      properties:
        type: { const: /problems/read-only }
        title: { type: string, examples: ['Read-only: a quorum is missing'] }
        status: { const: 503 }
        required: { $ref: '#/components/schemas/Position' }
        available: { $ref: '#/components/schemas/Position' }
        missing:
          description: The secondaries that are not available
          $ref: '#/components/schemas/Nodes'
    ShuttingDownProblem:
      type: object
      allOf:
        - $ref: '#/components/schemas/Problem'
        - $ref: '#/components/schemas/Unheld'
      properties:
        type: { const: /problems/shutting-down }
        title: { type: string, examples: [The node is shutting down] }
        status: { const: 503 }
    LogFullProblem:
      type: object
      allOf: [{ $ref: '#/components/schemas/Problem' }]
      properties:
        type: { const: /problems/log-full }
        title: { type: string, examples: [The log is full] }
        status: { const: 507 }
        limit: { $ref: '#/components/schemas/Count' }
        used: { $ref: '#/components/schemas/Count' }
