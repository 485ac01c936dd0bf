# SPDX-License-Identifier: MIT
openapi: 3.1.0
info:
  title: Aryavarth
  # build-aux/describe copies the version from configure.ac. Do not edit it here.
  version: '0.6.0'
  summary: A replicated key-value store with an HTTP API.
  license:
    name: MIT
    identifier: MIT
  description: |
    Aryavarth is a key-value store over an append-only log. It has compare-and-swap, transactions, counters, JSON merge
    patches, a TTL per key, locks, and watches over Server-Sent Events. Its history gives point-in-time reads and undo.
    It runs as a single node, or as a Raft cluster with linearizable reads, automatic failover and read replicas.
    Sharding by key prefix spreads keys over several nodes or clusters.

    **Keys and values**: a key is everything after `/keys/` in the path, percent-decoded once. It can have any bytes,
    even `%00`. A plus in the path is a plus, and a slash is the same as `%2F`. Bytes from 0x80 on may be sent without
    encoding. A value is any bytes. Each change gets a revision (`seq`), which only grows. The ETag of a value is its
    revision.

    **Errors** are `application/problem+json` (RFC 9457). Their `type` is a page of this server that explains cause and
    remedy. There are two exceptions: readiness probes respond with text, and the HTTP library refuses some malformed
    requests itself. It then sends a short HTML page, and closes the connection. A malformed request has no effect.

    **Compatibility**: ignore the members of a JSON response that you do not know. Later versions may add members to any
    object, also to errors and to the lines of a stream.

    **Authentication**: a server that runs with `--tokens` allows only what the token file grants. Send a token as
    `Authorization: Bearer TOKEN`, or as the password of HTTP Basic. The permissions are `stats`, `get`, `read`, `write`
    and `admin`. Each includes those before it, and can be limited to a key prefix. `get` allows GET of a key and
    multi-get, but no listing. Without a token the response is 401, except for probes, help, OPTIONS, and what the file
    grants to anonymous clients. A wrong token is always 401. A token that lacks the permission for the key gets 403.
    Listings, change feeds and deletes by prefix skip the keys for which the token has no permission.

    **Methods**: every path supports OPTIONS. HEAD gets the same response as GET without the body, also for errors. If
    the path does not support a method, the response is 405 with `Allow`. An unknown method, or one in lower case, gets
    501. An unknown path gets 404 `no-such-resource`.

    **Query parameters** are encoded as in forms: a plus is a space, and `%2B` is a plus. An unknown parameter gets 400
    `unknown-parameter`. Only `key` and `key_b64` may be repeated (otherwise 400 `repeated-parameter`). A flag such as
    `count` is true if it has no value, or `true` or `1`. The case of `true` and `false` is ignored.

    **Ignored parameters**: `_` is always ignored, because some clients add it to bypass caches. GET of a probe, of
    `/metrics`, `/stats` or `/cluster`, and of a help page ignores every parameter that it does not know. So do GET and
    HEAD of a key, with three exceptions that get 400. The first is a typo of a known name: one letter added, missing,
    changed or swapped, or another case. A name of one letter is not a typo. The second is a parameter of another method,
    such as `incr`. The third are names that people guess or know from other stores: `cas`, `recurse`, `wait`, `rev`,
    `revision`, `seq`, `version`, `if_seq`, `prevExist`, `nx` and `ex`.

    **Bodies**: only PUT, PATCH, DELETE with `lock`, and POST to `/keys` and `/changes`, accept a body. Other requests
    with a body get 400 `unexpected-body`. An empty body counts as none, even if it is chunked.

    **Content types**: the server stores the `Content-Type` of a value and returns it unchanged. It can have up to 255
    bytes of printable ASCII (otherwise 400 `bad-content-type`). A value without one is `application/octet-stream`. The
    server ignores `application/x-www-form-urlencoded`, because curl and many libraries add it to any body. It then
    stores text as `text/plain; charset=utf-8` and everything else as `application/octet-stream`. Text means valid UTF-8
    without `Content-Encoding` and without control characters except tabs, line ends, form feeds and escapes.

    **Forms**: if the body is `multipart/form-data`, as `curl -F` and browsers send it, the server stores its file, with
    the type of the file. Digests in the request are those of the file. Other fields are ignored. A form with no file,
    or with several, gets 415 `unusable-form`.

    **Reverse proxy**: a proxy that serves this API under a path can name that path in `X-Forwarded-Prefix`. `Location`,
    `Content-Location` and `Link` then begin with it. The path must begin with a slash, have at most 128 letters, digits
    and `-._~/`, and have no empty or dot segments. Otherwise it is ignored. The `type` of a problem never has this
    path.

    **Limits** (defaults): 8 KiB for the request target (414 `target-too-long`), 16 KiB and 80 fields for all headers
    (431), 1024 bytes for a key (414 `key-too-long`), 64 MiB for a value (413). The server checks them before it sends
    `100 Continue`. If the length of a body is not announced, the server checks it while it reads. The response may then
    arrive before the whole body was sent, and the connection is closed.

    **Request IDs**: send `X-Request-Id` with 1 to 128 letters, digits and `-._~:@+=`, and the response has the same ID.
    If the ID has other characters, or there are several, the server makes a new one. Every error has an ID: the problem
    names it in `instance` as `urn:request:ID`, and so do the server's log messages about a failure.

    **Timing**: with `Prefer: server-timing` the response has `Server-Timing`, in milliseconds. `total` is the time from
    the request's headers to the response. A write also has `queue` (waiting for its group commit), `append` (writing
    the log) and `sync` (the fsync). Steps that were not reached are missing.

    **Replication**: in a Raft cluster (`--peers`), every node accepts every request, and followers forward writes to
    the leader. Reads are linearizable on every node: they see every write that was acknowledged before they began. A
    stale read (`consistency=stale`) returns the node's own data at once, and needs no leader. `Aryavarth-Seq` is the
    revision up to which the node had all changes before it responded. If that is at least the `Aryavarth-Seq` of a
    write, the read has seen that write. Without a quorum, or during an election, the response is 503 `no-leader`.

    **Sharding**: a shard owns some key prefixes, and proxies a request for other keys to their owner. `/places` is its
    placement map. A transaction cannot span shards (409 `lives-elsewhere`). A count and a prefix delete can, with
    `shards=all`. Any request for keys, changes or the placement map can name its shard in the header `Aryavarth-Store`.

    **Cache**: a server with `--cache-bytes` evicts the values that were neither read nor written for longest. A value
    larger than an eighth of that size gets 413. A PUT ignores unknown parameters as a GET does. For sccache, the WebDAV
    method PROPFIND gets 404 below `/keys`, and MKCOL gets 201 and stores nothing.

    **Compression**: listings, pages and statistics of 1 KiB or more (`--gzip-bytes-min`) are compressed for clients
    that accept gzip. Their ETag is then weak. Values are always sent as they were stored. The change feed is compressed
    only on request.

    **Every response** may also have `Date`, `Content-Length` and `Connection: close`, and the CORS headers for the
    origins in `--cors-origin`.
servers:
  - url: /
    description: This server.
security:
  - {}
  - bearer: []
  - basic: []
tags:
  - name: keys
    description: 'Keys: get, put, increment, patch, list and delete, with compare-and-swap, TTL and locks.'
  - name: changes
    description: 'Changes: watch, transactions, backup, restore and undo.'
  - name: store
    description: 'Administration: compaction, metrics, cluster membership and sharding.'
  - name: probes
    description: Health probes for Kubernetes and load balancers.
  - name: help
    description: Help, errors and this API description.
x-transport-headers:
  - Connection
  - Content-Length
  - Date
  - Transfer-Encoding
x-problems:
  bad-request:
    status: 400
    title: Bad request
  bad-target:
    status: 400
    title: Bad request target
  bad-percent-encoding:
    status: 400
    title: Bad percent-encoding
  bad-key-encoding:
    status: 400
    title: Bad key encoding
  dot-segment:
    status: 400
    title: Dot segment in key
  unknown-parameter:
    status: 400
    title: Unknown query parameter
  repeated-parameter:
    status: 400
    title: Repeated query parameter
  invalid-parameter:
    status: 400
    title: Invalid query parameter
  unexpected-body:
    status: 400
    title: Unexpected body
  bad-condition:
    status: 400
    title: Malformed precondition
  bad-content-type:
    status: 400
    title: Bad Content-Type
  bad-content-encoding:
    status: 400
    title: Bad Content-Encoding
  bad-metadata:
    status: 400
    title: Bad metadata
  bad-ttl:
    status: 400
    title: Bad TTL
  bad-durability:
    status: 400
    title: Bad durability
  content-range:
    status: 400
    title: Partial PUT
  bad-digest:
    status: 400
    title: Malformed digest
  digest-mismatch:
    status: 400
    title: Digest mismatch
  bad-change:
    status: 400
    title: Bad change
  bad-form:
    status: 400
    title: Bad form
  bad-patch:
    status: 400
    title: Bad patch
  token-required:
    status: 401
    title: Token required
  not-allowed:
    status: 403
    title: Not allowed
  foreign-origin:
    status: 403
    title: Cross-origin request refused
  quota-exceeded:
    status: 403
    title: Quota exceeded
  key-not-found:
    status: 404
    title: Key not found
  no-such-resource:
    status: 404
    title: No such resource
  method-not-allowed:
    status: 405
    title: Method not allowed
  compaction-cancelled:
    status: 409
    title: Compaction cancelled
  foreign-backup:
    status: 409
    title: Backup of another store
  other-store:
    status: 409
    title: Store ID mismatch
  changes-forgotten:
    status: 409
    title: Changes no longer available
  members-unchanged:
    status: 409
    title: Membership change refused
  place-unchanged:
    status: 409
    title: Placement change refused
  not-copied:
    status: 409
    title: Target shard is behind
  lives-elsewhere:
    status: 409
    title: Cross-shard request
  not-a-lock:
    status: 409
    title: Not a lock
  lock-lost:
    status: 409
    title: Lock lost
  not-a-number:
    status: 409
    title: Not a number
  out-of-range:
    status: 409
    title: Counter out of range
  not-json:
    status: 409
    title: Value is not JSON
  past-not-kept:
    status: 410
    title: History not retained
  precondition-failed:
    status: 412
    title: Precondition failed
  value-too-large:
    status: 413
    title: Value too large
  batch-too-large:
    status: 413
    title: Transaction too large
  response-too-large:
    status: 413
    title: Response too large
  target-too-long:
    status: 414
    title: Request target too long
  key-too-long:
    status: 414
    title: Key too long
  unusable-form:
    status: 415
    title: Unusable form
  unsupported-patch:
    status: 415
    title: Unsupported patch format
  range-not-satisfiable:
    status: 416
    title: Range not satisfiable
  expectation-failed:
    status: 417
    title: Expectation failed
  host-not-served:
    status: 421
    title: Host not served
  port-for-probes:
    status: 421
    title: Probe-only port
  too-many-requests:
    status: 429
    title: Too many requests
  headers-too-large:
    status: 431
    title: Request headers too large
  metadata-too-large:
    status: 431
    title: Metadata too large
  outcome-unknown:
    status: 500
    title: Outcome unknown
  record-corrupt:
    status: 500
    title: Record damaged
  io-error:
    status: 500
    title: Input/output error
  internal-error:
    status: 500
    title: Internal error
  unknown-method:
    status: 501
    title: Unknown method
  transfer-coding:
    status: 501
    title: Unknown transfer coding
  starting:
    status: 503
    title: Starting
  shutting-down:
    status: 503
    title: Shutting down
  no-leader:
    status: 503
    title: No leader
  leader-too-old:
    status: 503
    title: Leader is too old
  place-moves:
    status: 503
    title: Key is moving
  place-unknown:
    status: 503
    title: Placement map lost
  place-unreachable:
    status: 503
    title: Shard unreachable
  awaiting-data:
    status: 503
    title: Store awaits data
  jwks-unavailable:
    status: 503
    title: JWK set unavailable
  overloaded:
    status: 503
    title: Overloaded
  too-many-bytes:
    status: 503
    title: Too many bytes in flight
  too-many-connections:
    status: 503
    title: Too many connections
  too-many-watchers:
    status: 503
    title: Too many watchers
  read-only:
    status: 503
    title: Read-only
  out-of-memory:
    status: 503
    title: Out of memory
  no-space:
    status: 507
    title: No space left
  memory-full:
    status: 507
    title: No memory for new keys
x-undescribed:
  description: Responses to requests that match no operation.
  path:
    description: The path is unknown, or the target is not a path.
    responses:
      '400':
        $ref: '#/components/responses/BadRequest'
      '401':
        $ref: '#/components/responses/TokenRequired'
      '404':
        $ref: '#/components/responses/NoSuchResource'
      '414':
        $ref: '#/components/responses/TooLong'
      '417':
        $ref: '#/components/responses/ExpectationFailed'
      '421':
        $ref: '#/components/responses/HostNotServed'
      '431':
        $ref: '#/components/responses/HeadersTooLarge'
      '501':
        $ref: '#/components/responses/NotImplemented'
      '503':
        $ref: '#/components/responses/Unavailable'
  method:
    description: The path exists but does not support the method.
    responses:
      '400':
        $ref: '#/components/responses/BadRequest'
      '401':
        $ref: '#/components/responses/TokenRequired'
      '405':
        $ref: '#/components/responses/MethodNotAllowed'
      '414':
        $ref: '#/components/responses/TooLong'
      '417':
        $ref: '#/components/responses/ExpectationFailed'
      '421':
        $ref: '#/components/responses/HostNotServed'
      '431':
        $ref: '#/components/responses/HeadersTooLarge'
      '501':
        $ref: '#/components/responses/NotImplemented'
      '503':
        $ref: '#/components/responses/Unavailable'
  webdav:
    description: The WebDAV methods that a cache answers, for which OpenAPI has no operations. Other stores send 501.
    methods: [PROPFIND, MKCOL]
    responses:
      '201':
        $ref: '#/components/responses/FolderAccepted'
      '400':
        $ref: '#/components/responses/BadRequest'
      '401':
        $ref: '#/components/responses/TokenRequired'
      '403':
        $ref: '#/components/responses/NotAllowed'
      '404':
        $ref: '#/components/responses/NoSuchResource'
      '405':
        $ref: '#/components/responses/MethodNotAllowed'
      '413':
        $ref: '#/components/responses/ValueTooLarge'
      '414':
        $ref: '#/components/responses/TooLong'
      '417':
        $ref: '#/components/responses/ExpectationFailed'
      '421':
        $ref: '#/components/responses/HostNotServed'
      '431':
        $ref: '#/components/responses/HeadersTooLarge'
      '501':
        $ref: '#/components/responses/NotImplemented'
      '503':
        $ref: '#/components/responses/Unavailable'
  asterisk:
    description: The target is `*`, which only OPTIONS can have.
    responses:
      '204':
        $ref: '#/components/responses/Options'
      '400':
        $ref: '#/components/responses/BadRequest'
      '401':
        $ref: '#/components/responses/TokenRequired'
      '417':
        $ref: '#/components/responses/ExpectationFailed'
      '421':
        $ref: '#/components/responses/HostNotServed'
      '431':
        $ref: '#/components/responses/HeadersTooLarge'
      '501':
        $ref: '#/components/responses/NotImplemented'
      '503':
        $ref: '#/components/responses/Unavailable'
x-library-answers:
  description: |
    Responses that the HTTP library sends itself, before the server sees the request. `body`
    is a regular expression.
  answers:
    - statuses: [400, 413, 414, 431, 505]
      body: '(HTTP/1\.1 [45][0-9][0-9] |<html><head><title>(Request|Malformed request|Unsupported Transfer-Encoding|&quot;Host:&quot; header required)).*'
paths:
  /keys:
    x-also: ['/keys/']
    get:
      operationId: listKeys
      tags: [keys]
      summary: List keys in byte order, by prefix or range; or get several keys as one snapshot.
      description: |
        `/keys/` is the same. `prefix`, `start`, `after` and `end` select keys; a key must match all of them. An empty
        parameter counts as absent. If they contradict each other, the response is 400 `invalid-parameter`.

        `start`, `after` and `end` always refer to ascending byte order. `reverse` changes only the order of the result.

        **Pagination**: a page has up to `limit` keys and prefixes. It can have fewer, or none, although more pages
        follow. A page ends when it has 1 MiB, when 4 MiB of the log were read for it, when 8,192 keys were examined,
        expired ones included, or where the keys of another shard begin. Only `next` tells whether more follows. It is
        null on the last page. To get the next page, pass it as the parameter `next` with the same other parameters
        (only `limit` and `include` may change), or follow `Link`, which has all of them. A `Link` longer than about
        three times `--max-key-bytes` is left out.

        Pages are not a snapshot, because writes continue while you read them. A key that exists throughout is listed
        exactly once. A key that is deleted meanwhile may be missing, and a key that is overwritten shows its old or its
        new value. If a record cannot be read, the response is 500 and names the key. Use `after` with that key to
        continue.

        `Accept` selects the format: `application/json`, `application/x-ndjson`, or `text/plain` with one key per line.
        The default is JSON. Without `limit`, `text/plain` lists all keys without pagination. A long list of that kind
        is streamed, without Content-Length or compression. The server aborts the stream if it cannot complete the list.

        A JSON list reads each value of up to 1 MiB, to tell its `size`. A text list reads no values, nor does NDJSON
        with `Prefer: keys-only`.

        **Multi-get**: `key` and `key_b64` name up to 1,000 keys. The response is one page with these keys, in the order
        of the request. A missing key is left out, a repeated key comes once, and `next` is null. Only `include` and
        `consistency` can be added. The token needs `get` for each key, and one shard must own all keys. The URL must
        fit into `--max-target-bytes`; `POST /multiget` has no such limit.

        A multi-get is a snapshot: all values are of one moment. Pass each `seq` as `if_seq` of a transaction (0 for a
        missing key) to get an optimistic transaction. If the keys do not fit on one page, the response is 413.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Start'
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/End'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Reverse'
        - $ref: '#/components/parameters/Delimiter'
        - $ref: '#/components/parameters/Contains'
        - $ref: '#/components/parameters/Include'
        - $ref: '#/components/parameters/Count'
        - $ref: '#/components/parameters/Shards'
        - $ref: '#/components/parameters/Next'
        - $ref: '#/components/parameters/NamedKeys'
        - $ref: '#/components/parameters/NamedKeys64'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/PreferKeysOnly'
      responses:
        '200':
          $ref: '#/components/responses/Page'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/LivesElsewhere'
        '413':
          $ref: '#/components/responses/ResponseTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headKeys
      tags: [keys]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Start'
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/End'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Reverse'
        - $ref: '#/components/parameters/Delimiter'
        - $ref: '#/components/parameters/Contains'
        - $ref: '#/components/parameters/Include'
        - $ref: '#/components/parameters/Count'
        - $ref: '#/components/parameters/Shards'
        - $ref: '#/components/parameters/Next'
        - $ref: '#/components/parameters/NamedKeys'
        - $ref: '#/components/parameters/NamedKeys64'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/PreferKeysOnly'
      responses:
        '200':
          $ref: '#/components/responses/Page'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/LivesElsewhere'
        '413':
          $ref: '#/components/responses/ResponseTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    post:
      operationId: addKey
      tags: [keys]
      summary: Store a value under a generated, time-ordered key.
      description: |
        The server chooses the key: `prefix` followed by a UUIDv7 (RFC 9562), which begins with a timestamp. `Location`
        names the key. Keys with the same prefix are in the order in which the server received their values. If values
        arrive at the same time, one may become visible shortly before another with a lower key.

        Everything else is the same as for PUT, except that preconditions get 400 `bad-condition`.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/PreferReturn'
        - $ref: '#/components/parameters/ContentEncoding'
        - $ref: '#/components/parameters/Metadata'
        - $ref: '#/components/parameters/ContentDigest'
        - $ref: '#/components/parameters/ReprDigest'
      requestBody:
        required: false
        description: |
          The value, with a Content-Length or chunked. A value longer than 1 MiB is streamed to disk, one MiB at a time.
          Readers see it only when all of it has arrived, and its preconditions are checked then. If an error occurs
          before that (413, 503, 507), the server responds immediately and changes nothing. It closes the connection if
          much of the body is still to come.
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            examples:
              text:
                summary: A line of text
                value: hello
          text/plain:
            schema:
              type: string
            examples:
              text:
                summary: A line of text
                value: hello
          '*/*':
            schema:
              $ref: '#/components/schemas/AnyBody'
            examples:
              text:
                summary: A line of text
                value: hello
      responses:
        '201':
          $ref: '#/components/responses/Created'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PostForbidden'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnusableForm'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    delete:
      operationId: removeKeys
      tags: [keys]
      summary: Delete all keys with a prefix.
      description: |
        `prefix` is required. An empty prefix means all keys and also needs `confirm`.

        The delete is not atomic. The server deletes up to 1,024 keys in each step. Each step is durable before the next
        one begins, and other writes continue between them. So readers may see some keys deleted and others not. A value
        that is written after the delete has begun remains.

        If the delete fails midway (500, 503, 507), `deleted` in the problem says how many keys were deleted. It also
        ends midway if the client disconnects. Send the same request again to delete the rest.
      parameters:
        - $ref: '#/components/parameters/PrefixRemoved'
        - $ref: '#/components/parameters/Confirm'
        - $ref: '#/components/parameters/ShardsRemoved'
        - $ref: '#/components/parameters/StartRemoved'
        - $ref: '#/components/parameters/EndRemoved'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Move'
        - $ref: '#/components/parameters/AryavarthDurability'
      responses:
        '200':
          $ref: '#/components/responses/Removed'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/LivesElsewhere'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    options:
      operationId: keysOptions
      tags: [keys]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Start'
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/End'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Reverse'
        - $ref: '#/components/parameters/Delimiter'
        - $ref: '#/components/parameters/Contains'
        - $ref: '#/components/parameters/Include'
        - $ref: '#/components/parameters/Count'
        - $ref: '#/components/parameters/Shards'
        - $ref: '#/components/parameters/Next'
        - $ref: '#/components/parameters/NamedKeys'
        - $ref: '#/components/parameters/NamedKeys64'
        - $ref: '#/components/parameters/Confirm'
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /keys/{key}:
    parameters:
      - $ref: '#/components/parameters/Key'
    get:
      operationId: getKey
      tags: [keys]
      summary: Get the value of a key, now or at a point in time.
      description: |
        Returns the bytes that were stored, with their Content-Type (`application/octet-stream` if there was none).

        If the key does not exist, the response is 404, whatever the preconditions are. Otherwise preconditions are
        checked in the order of RFC 9110, section 13.2.2.

        **Long polling**: with `Prefer: wait=N`, the server delays a 304 or a 404 by up to N seconds. A 304 waits until
        the value changes or the key is deleted. A 404 waits until the key exists. A 404 does not wait if the request
        has an `If-None-Match`, because then the client knows a value that is gone. If the key moves to another shard
        meanwhile, the request is proxied, and its wait starts again.

        A single range of bytes gets 206. Several ranges, other units and malformed ranges are ignored, as the RFC
        allows.

        **Point-in-time read**: `at` returns the value that the key had at that time or revision. `history` lists the
        changes of the key. Both need the permission `write` for the key. A client with `read` still finds
        overwritten and deleted values in `/changes`, until a compaction drops them.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/IfModifiedSince'
        - $ref: '#/components/parameters/Range'
        - $ref: '#/components/parameters/IfRange'
        - $ref: '#/components/parameters/PreferWait'
        - $ref: '#/components/parameters/WantReprDigest'
        - $ref: '#/components/parameters/WantContentDigest'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/History'
        - $ref: '#/components/parameters/HistoryLimit'
        - $ref: '#/components/parameters/HistoryNext'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '200':
          $ref: '#/components/responses/Value'
        '206':
          $ref: '#/components/responses/Part'
        '304':
          $ref: '#/components/responses/NotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '416':
          $ref: '#/components/responses/RangeNotSatisfiable'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headKey
      tags: [keys]
      summary: Get the headers of a value.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/IfModifiedSince'
        - $ref: '#/components/parameters/PreferWait'
        - $ref: '#/components/parameters/WantReprDigest'
        - $ref: '#/components/parameters/WantContentDigest'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/History'
        - $ref: '#/components/parameters/HistoryLimit'
        - $ref: '#/components/parameters/HistoryNext'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '200':
          $ref: '#/components/responses/Value'
        '304':
          $ref: '#/components/responses/NotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    put:
      operationId: putKey
      tags: [keys]
      summary: Store a value, optionally with compare-and-swap or a TTL; or acquire a lock.
      description: |
        The server responds when the value is as durable as `--durability` demands, or as the request asks.

        **Compare-and-swap**: with `If-Match`, the write succeeds only if the key still has that ETag. The server checks
        preconditions atomically, when it orders the writes. So if many clients create the same key with
        `If-None-Match: *`, exactly one succeeds.

        **TTL**: with `ttl` the value expires that long after it was written. Without `ttl` the value gets the TTL of
        `--default-ttl`, or never expires. The TTL of the value that it replaces does not matter. A key that ends in `.lock`
        never gets the default TTL.

        An empty body stores an empty value. 500 `outcome-unknown` means that the write may or may not take effect.

        **Locks**: with `lock` the request acquires the lock of the key. The body is a text that identifies the holder.
        The response is 200 with a description of the lock, or 423 with the text of the current holder. The text is
        stored under the key with the suffix `.lock`, and `ttl` makes the lock expire. A key that already ends with
        `.lock` is itself the lock. Preconditions get 400 `bad-condition`. The metadata `aryavarth-lock` marks the value
        as a lock. A PUT without `lock` that overwrites a lock keeps that mark. A `Set` in `/changes` has only the
        metadata that it names.

        A JSON object with the `ID` of the holder gets 200, so a client can retry after a lost response. An equal plain
        text gets 423, because two clients may send the same text. With `renew`, the holder's text or `ID` gets 200, and
        another text gets 423. Renewing a lock that is gone gets 409 `lock-lost`.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Renew'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/PreferReturn'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/ContentEncoding'
        - $ref: '#/components/parameters/Metadata'
        - $ref: '#/components/parameters/ContentDigest'
        - $ref: '#/components/parameters/ReprDigest'
        - $ref: '#/components/parameters/Fence'
      requestBody:
        required: false
        description: |
          The value, with a Content-Length or chunked. A value longer than 1 MiB is streamed to disk, one MiB at a time.
          Readers see it only when all of it has arrived, and its preconditions are checked then. If an error occurs
          before that (413, 503, 507), the server responds immediately and changes nothing. It closes the connection if
          much of the body is still to come.
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            examples:
              text:
                summary: A line of text
                value: hello
          text/plain:
            schema:
              type: string
            examples:
              text:
                summary: A line of text
                value: hello
          '*/*':
            schema:
              $ref: '#/components/schemas/AnyBody'
            examples:
              text:
                summary: A line of text
                value: hello
      responses:
        '200':
          $ref: '#/components/responses/Described'
        '201':
          $ref: '#/components/responses/Created'
        '204':
          $ref: '#/components/responses/Replaced'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PutForbidden'
        '409':
          $ref: '#/components/responses/LockLost'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnusableForm'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '423':
          $ref: '#/components/responses/Locked'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    post:
      operationId: incrementKey
      tags: [keys]
      summary: Increment or decrement a counter.
      description: |
        Adds `incr` to the value, which must be a signed 64-bit decimal integer. White space around the number is
        allowed. A missing or expired key counts as 0, and becomes `text/plain`, or JSON with `Prefer: counter=json`.
        The stored value is the bare number. A POST without `incr` gets 405. A value that is not such an integer gets
        409 `not-a-number`.

        **Rate limit**: with `min` or `max`, a result outside these bounds gets 409 `out-of-range` and changes nothing.
        `ttl`, or else `--default-ttl`, applies only if the increment creates the key.

        **Atomic read-modify-write**: the leader reads the value, computes the new one, and stores it as an ordinary
        `Set`. Type, metadata and expiry stay. A stored digest is dropped if the bytes change. If other writes keep
        replacing the value for 5 seconds, the response is 503 and nothing was stored.

        Increments and patches of one key that wait at the same time are stored as one `Set`. Each gets its own result,
        but only the last one gets the `ETag`. A request with `If-Match`, `If-None-Match` or `ID` is always stored alone.
        Use a precondition if you must retry safely after a lost response. Only requests with the same token name share
        a `Set`.
      parameters:
        - $ref: '#/components/parameters/Incr'
        - $ref: '#/components/parameters/Min'
        - $ref: '#/components/parameters/Max'
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Fence'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/PreferCounter'
      responses:
        '200':
          $ref: '#/components/responses/Counter'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PostForbidden'
        '405':
          $ref: '#/components/responses/MethodNotAllowed'
        '409':
          $ref: '#/components/responses/UpdateRefused'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    patch:
      operationId: patchKey
      tags: [keys]
      summary: Renew the TTL of a key, or change members of a JSON value.
      description: |
        **TTL renewal**: with `ttl` and no body, the value expires that long from now. `ttl=none` removes the expiry.
        The server writes the value again, so it gets a new ETag. The limit of 1 MiB therefore holds here too. An
        expired key counts as missing.

        **JSON merge patch** (RFC 7396): the members of the body replace those of the value, and `null` removes a
        member. Members that the patch does not name keep their order and their text. Numbers are never rounded. The
        expiry stays, unless the request has `ttl`. The patch must be an object without repeated names. It replaces a
        JSON value that is not an object, such as an array or a counter.

        The value, the patch and the result can each have 1 MiB (otherwise 413). Value and patch can be nested 64 deep.
        A PATCH is an atomic read-modify-write like an increment, and has the same rules for attributes and `ETag`.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Fence'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/ContentDigest'
      requestBody:
        $ref: '#/components/requestBodies/MergePatch'
      responses:
        '200':
          $ref: '#/components/responses/Patched'
        '204':
          $ref: '#/components/responses/Renewed'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '409':
          $ref: '#/components/responses/UpdateRefused'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnsupportedPatch'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    delete:
      operationId: deleteKey
      tags: [keys]
      summary: Delete a key, or release a lock.
      description: |
        If the key does not exist, the response is 404, or 412 with `If-Match`.

        **Locks**: with `lock` the request releases the lock of the key. The response is 200, even if the lock is
        already gone. The body must be the text with which the lock was acquired, or a JSON object with the same `ID`.
        Otherwise the response is 423 with the text of the current holder. A request without a body forces the release,
        whoever holds the lock.

        A value without the metadata `aryavarth-lock` counts as a lock only if it equals the body, has a TTL, or is a
        JSON object with an `ID`. Any other value stays, and the response is 409 `not-a-lock`.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/Fence'
      requestBody:
        required: false
        description: |
          Only with `lock`: the text of the holder, up to 64 KiB. Without `lock`, a body gets 400 `unexpected-body`.
        x-depends-on: whether `lock` is there
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
          text/plain:
            schema:
              type: string
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
          '*/*':
            schema:
              $ref: '#/components/schemas/AnyBody'
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
      responses:
        '200':
          $ref: '#/components/responses/Removed'
        '204':
          $ref: '#/components/responses/Deleted'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '409':
          $ref: '#/components/responses/NotALock'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '423':
          $ref: '#/components/responses/Locked'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    options:
      operationId: keyOptions
      tags: [keys]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Renew'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /keys-b64/{key64}:
    description: |
      The same resource as `/keys/{key}`. Use it for keys that clients or proxies would change, for example with `//` or
      a slash at the end.
    parameters:
      - $ref: '#/components/parameters/Key64'
    get:
      operationId: getKey64
      tags: [keys]
      summary: Get the value of a key given in base64url.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/IfModifiedSince'
        - $ref: '#/components/parameters/Range'
        - $ref: '#/components/parameters/IfRange'
        - $ref: '#/components/parameters/PreferWait'
        - $ref: '#/components/parameters/WantReprDigest'
        - $ref: '#/components/parameters/WantContentDigest'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/History'
        - $ref: '#/components/parameters/HistoryLimit'
        - $ref: '#/components/parameters/HistoryNext'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '200':
          $ref: '#/components/responses/Value'
        '206':
          $ref: '#/components/responses/Part'
        '304':
          $ref: '#/components/responses/NotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '416':
          $ref: '#/components/responses/RangeNotSatisfiable'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headKey64
      tags: [keys]
      summary: Get the headers of a value, with the key in base64url.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/IfModifiedSince'
        - $ref: '#/components/parameters/PreferWait'
        - $ref: '#/components/parameters/WantReprDigest'
        - $ref: '#/components/parameters/WantContentDigest'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/History'
        - $ref: '#/components/parameters/HistoryLimit'
        - $ref: '#/components/parameters/HistoryNext'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '200':
          $ref: '#/components/responses/Value'
        '304':
          $ref: '#/components/responses/NotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    put:
      operationId: putKey64
      tags: [keys]
      summary: Store a value under a key given in base64url.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Renew'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/PreferReturn'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/ContentEncoding'
        - $ref: '#/components/parameters/Metadata'
        - $ref: '#/components/parameters/ContentDigest'
        - $ref: '#/components/parameters/ReprDigest'
        - $ref: '#/components/parameters/Fence'
      requestBody:
        required: false
        description: |
          The value, with a Content-Length or chunked. A value longer than 1 MiB is streamed to disk, one MiB at a time.
          Readers see it only when all of it has arrived, and its preconditions are checked then. If an error occurs
          before that (413, 503, 507), the server responds immediately and changes nothing. It closes the connection if
          much of the body is still to come.
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            examples:
              text:
                summary: A line of text
                value: hello
          text/plain:
            schema:
              type: string
            examples:
              text:
                summary: A line of text
                value: hello
          '*/*':
            schema:
              $ref: '#/components/schemas/AnyBody'
            examples:
              text:
                summary: A line of text
                value: hello
      responses:
        '200':
          $ref: '#/components/responses/Described'
        '201':
          $ref: '#/components/responses/Created'
        '204':
          $ref: '#/components/responses/Replaced'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PutForbidden'
        '409':
          $ref: '#/components/responses/LockLost'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnusableForm'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '423':
          $ref: '#/components/responses/Locked'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    post:
      operationId: incrementKey64
      tags: [keys]
      summary: Increment or decrement a counter whose key is given in base64url.
      parameters:
        - $ref: '#/components/parameters/Incr'
        - $ref: '#/components/parameters/Min'
        - $ref: '#/components/parameters/Max'
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Fence'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/PreferCounter'
      responses:
        '200':
          $ref: '#/components/responses/Counter'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PostForbidden'
        '405':
          $ref: '#/components/responses/MethodNotAllowed'
        '409':
          $ref: '#/components/responses/UpdateRefused'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    patch:
      operationId: patchKey64
      tags: [keys]
      summary: Renew the TTL or patch the value of a key given in base64url.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/TtlField'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Fence'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/ContentDigest'
      requestBody:
        $ref: '#/components/requestBodies/MergePatch'
      responses:
        '200':
          $ref: '#/components/responses/Patched'
        '204':
          $ref: '#/components/responses/Renewed'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '409':
          $ref: '#/components/responses/UpdateRefused'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnsupportedPatch'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    delete:
      operationId: deleteKey64
      tags: [keys]
      summary: Delete a key given in base64url.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IfUnmodifiedSince'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/AryavarthDurability'
        - $ref: '#/components/parameters/Fence'
      requestBody:
        required: false
        description: |
          Only with `lock`: the text of the holder, up to 64 KiB. Without `lock`, a body gets 400 `unexpected-body`.
        x-depends-on: whether `lock` is there
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
          text/plain:
            schema:
              type: string
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
          '*/*':
            schema:
              $ref: '#/components/schemas/AnyBody'
            examples:
              text:
                summary: The text with which the lock was acquired
                value: me
      responses:
        '200':
          $ref: '#/components/responses/Removed'
        '204':
          $ref: '#/components/responses/Deleted'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/KeyNotFound'
        '409':
          $ref: '#/components/responses/NotALock'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '423':
          $ref: '#/components/responses/Locked'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    options:
      operationId: keyOptions64
      tags: [keys]
      summary: List the supported methods for a key in base64url; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/Lock'
        - $ref: '#/components/parameters/Renew'
        - $ref: '#/components/parameters/LockId'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Fence'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /multiget:
    post:
      operationId: multiGet
      tags: [keys]
      summary: Get up to 1,000 keys as one snapshot, also if they do not fit into a URL.
      description: |
        The same as the multi-get of `GET /keys`, with the keys in the body. It is a read: the token needs `get` for
        each key, it counts toward no write rate, and a shard sends it again to another node of the owner.

        A server whose version lacks this path responds with 404, also through a shard that proxies to it.
      parameters:
        - $ref: '#/components/parameters/Include'
        - $ref: '#/components/parameters/Consistency'
      requestBody:
        required: true
        description: A JSON array of up to 2 MiB. The Content-Type does not matter.
        content:
          application/json:
            schema:
              type: array
              maxItems: 1000
              items:
                $ref: '#/components/schemas/NamedKey'
            examples:
              keys:
                summary: Two keys, and one that is not UTF-8
                value:
                  - greeting
                  - a/b
                  - key_b64: /w==
      responses:
        '200':
          $ref: '#/components/responses/Page'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '409':
          $ref: '#/components/responses/LivesElsewhere'
        '413':
          $ref: '#/components/responses/MultiGetTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: multiGetOptions
      tags: [keys]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Include'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /changes:
    get:
      operationId: getChanges
      tags: [changes]
      summary: Watch keys, or get a backup, a point-in-time read, a diff or an undo plan.
      description: |
        **Change feed**: each change is one line of JSON: `Set`, `Rm` (delete) or `Expire`. Changes are ordered by their
        revision, `seq`, which is also the ETag of the value. The feed always has the last change of each key. It may
        omit earlier changes.

        **Backup**: without `after`, the feed begins with every key that exists. It ends with a `Mark` when it has
        caught up. A response without that `Mark` is truncated. At a `Mark`, the client has exactly the keys and values
        that the server had at the revision of the `Mark`. To resume, or for an incremental backup, pass that revision
        as `after`. Any other revision that you have received works too.

        **Watch**: with `follow` the response does not end. The server sends each change as soon as it is committed, and
        a `Mark` whenever the feed has caught up. After 15 seconds without a change it sends a heartbeat: another
        `Mark`, or an empty line.

        **Expiry**: a GET responds with 404 as soon as a TTL ends. The feed may still send the key's `Set`, and then its
        `Expire`. If somebody writes the key before that, the feed has only the new `Set`. A feed that begins after the
        `Expire` has no line for the key.

        **A node that is cut off** ends its watches with a `Mark`, unless they have `consistency=stale`. It must have
        had no leader for 10 seconds, and for ten election timeouts. A lag of that length counts too if the node's disk
        is full or hangs, but not on a slow link. A hung disk is noticed only after 20 seconds.

        A `Reset` tells the client to discard all keys that begin with `prefix`. The keys that exist follow it. The
        server sends a `Reset` if it has purged a tombstone that the client has not received (`--tombstone-seconds`), or
        if `after` is a revision of another store. All nodes of a cluster have the same revisions, so a client can
        resume on any node.

        Every watch also gets a `Reset` when a cluster's revisions jump, as in a restore. So do the watches of a move's
        target, which hides incoming keys until it owns them.

        **A backup or a mirror must not follow a server that has lost its disk.** So pass the store ID of your last
        `Mark` as `store`. The server then responds with 409 instead of a `Reset`, and aborts a running watch. Send the
        request again after an abort. The same holds for the `Reset` of a move, at its source and its target.

        A value longer than 1 MiB comes in several `Part` lines, directly before the `Set` that names them in `parts`.

        **Server-Sent Events**: in a browser, use `EventSource`. It sends `Accept: text/event-stream`, which implies
        `follow`, and it resumes after a lost connection. The data of each event is one line of the feed. Events omit
        values longer than 64 KiB, so GET those keys. Browsers open at most six connections to a server, so use one
        `EventSource` per page. With `Accept: text/event-stream;resync=allowed`, a resume may begin with a `Reset` if
        that is far cheaper for the server, even with `store`. That is so if the missed part of the log has at least 256
        KiB, and 100 times the size of the client's keys. A wrong `store` still gets 409.

        **Compression**: the feed is gzip if `Accept-Encoding` allows it, and `Accept` has the parameter
        `compress=allowed`, as in `Accept: application/x-ndjson;compress=allowed`. Send that parameter only if your
        client decodes gzip as it arrives. The body is one gzip member, flushed after each send. Lines up to the first
        `Mark` are compressed, and later lines come in stored blocks. An aborted feed has no gzip trailer. `at`,
        `diff` and `undo` follow the same rules.

        **Long polling**: with `Prefer: wait=N` and without `follow`, a response that would have only a `Mark` waits for
        the first change.

        **Undo**: `undo` returns an undo plan. POST the plan to `/changes` to apply it. The plan has a line for each key
        that has changed since that time. Each line is a compare-and-swap: its `if_seq` is the current revision of the
        key, so a key that somebody writes meanwhile stays as it is. The plan omits a key that is a lock, or was a lock
        at that time.

        The `if_seq` of a missing key is 0. So that key is restored even if a client has created and deleted it
        meanwhile.

        A plan, or a page of it, ends with the `Set` lines that may need more memory: those of missing keys, of values
        with a TTL, and of large values. Keep that order, so that the deletes make room first.

        **Point-in-time read**: `at` returns a `Set` for each key that existed at that time. These lines restore the
        keys on a new server. `at` and `undo` need the permission `write`. `at` accepts no other parameters than
        `prefix` and `consistency`. `undo` also accepts `limit`, `next` and `deleted`. During a long search, both send
        empty lines as heartbeats. If the search then fails, the response ends without a `Mark`. Heartbeats come about
        every 2 seconds. Both leave out the keys of other shards. Both get 410 for a time at which a restore was
        unfinished.

        **Diff**: `diff` returns a `Diff` line for each key whose value or attributes differ from that time, in key order,
        and then a `Mark`. Unlike an undo plan, it includes locks, and old values whose TTL is over by now. It accepts
        `until`, `include`, `prefix`, `limit`, `next` and `consistency`, and otherwise follows the rules of `undo`.

        `--watchers-max` limits the number of clients that read the feed. Beyond that limit, and while the server starts
        or stops, the response is 503. Beyond `--user-streams` it is 429. `EventSource` gives up after any error status,
        so it gets an empty stream instead, and reconnects.
      parameters:
        - $ref: '#/components/parameters/AfterChange'
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Follow'
        - $ref: '#/components/parameters/ExpectedStore'
        - $ref: '#/components/parameters/ExpectedTimeline'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/LastEventIdInUrl'
        - $ref: '#/components/parameters/PreferWait'
        - $ref: '#/components/parameters/Undo'
        - $ref: '#/components/parameters/UndoLimit'
        - $ref: '#/components/parameters/UndoNext'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/UndoDeleted'
        - $ref: '#/components/parameters/Diff'
        - $ref: '#/components/parameters/DiffUntil'
        - $ref: '#/components/parameters/DiffInclude'
      responses:
        '200':
          $ref: '#/components/responses/Changes'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/StoreNotContinued'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headChanges
      tags: [changes]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/AfterChange'
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Follow'
        - $ref: '#/components/parameters/ExpectedStore'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/LastEventIdInUrl'
        - $ref: '#/components/parameters/Undo'
        - $ref: '#/components/parameters/UndoLimit'
        - $ref: '#/components/parameters/UndoNext'
        - $ref: '#/components/parameters/At'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/UndoDeleted'
        - $ref: '#/components/parameters/Diff'
        - $ref: '#/components/parameters/DiffUntil'
        - $ref: '#/components/parameters/DiffInclude'
      responses:
        '200':
          $ref: '#/components/responses/Changes'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/StoreNotContinued'
        '410':
          $ref: '#/components/responses/PastNotKept'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    post:
      operationId: postChanges
      tags: [changes]
      summary: Run a transaction, or restore a backup.
      description: |
        **Transaction**: a JSON array is an atomic batch. Either all of its changes are committed or none, and no reader
        sees a part of them. `Set` stores a value, `Rm` deletes a key (which may be missing), and `Check` only tests a
        precondition. Each change can be a compare-and-swap: `if_seq` is the revision that the key must have, or 0 if
        the key must not exist. If a precondition fails, nothing is changed. The response is then 412 with the `index`
        of the change, its `key` and the current `seq`. Each key can occur once. A transaction has at most 10,000
        changes and `--batch-bytes-max` bytes (otherwise 413 `batch-too-large`). The array must be uncompressed UTF-8.
        `aryavarth import` reads such an array too, but applies each change by itself.

        **Restore and import**: the body is JSON lines, as GET `/changes` or `aryavarth export` produce them. The server
        applies the lines in order while they arrive, not atomically. The body may have any length and may be compressed
        with gzip. An object may span several lines. A bad line gets 400 `bad-change`, with the line number in `line`.
        The lines before it stay applied, and it is safe to send the whole body again. The values get new ETags. A line
        can have `if_seq`, too. If that precondition fails, the line changes nothing and is counted in `conflicts`. It
        also counts in `sets` or `removes`. The lines may be UTF-8 or UTF-16.

        Keys that the lines do not mention stay, except after a `Reset`. At the next `Mark`, the server deletes the keys
        under the `prefix` of the `Reset` that the body did not have. Several thousand `Reset`s can follow one another.
        The server refuses a `Reset` that follows other lines and would delete keys that did not come from those lines.

        The server also refuses a line that follows a newer change of the same store, because an old value could
        overwrite a newer one. So send backups in the order in which they were made. After a `Mark`, the changes of
        another store can follow. An empty line begins another file, which may repeat older changes.

        The store's revisions jump past the `seq` of a line only if the caller may write all keys. Other callers get 403
        for the key `aryavarth:places`, which holds the placement map. A JWT gets 403 for a change that has a `seq`.

        `--body-timeout-ms` limits the pause between two lines.

        **Sharding**: if another shard owns all keys of a transaction, the server proxies it. It proxies lines, such as an
        undo plan, if another shard owns the key of the first change. That change must end within `--batch-bytes-max`.
        The lines then travel 1 MiB at a time, and `--body-timeout-ms` limits the time for each MiB. Lines that begin
        with a `Reset` or have a `seq`, as a backup does, are not proxied. The revisions in the response are the owner's.
      parameters:
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Move'
        - $ref: '#/components/parameters/Restoring'
        - $ref: '#/components/parameters/AryavarthDurability'
      requestBody:
        required: true
        description: |
          A JSON array (a transaction), or JSON lines. The first byte tells which; the Content-Type does not matter.
        content:
          application/json:
            schema:
              type: array
              items:
                $ref: '#/components/schemas/BatchChange'
            examples:
              transfer:
                summary: Write two keys atomically
                value:
                  - cmd: Set
                    key: account/1
                    value: '90'
                  - cmd: Set
                    key: account/2
                    value: '110'
              move:
                summary: Create a key that must not exist, and delete another key
                value:
                  - cmd: Set
                    key: job/1/taken
                    value: me
                    if_seq: 0
                  - cmd: Rm
                    key: job/1
          application/x-ndjson:
            schema:
              type: string
            x-item-schema:
              anyOf:
                - $ref: '#/components/schemas/Change'
                - $ref: '#/components/schemas/ExportedKey'
            examples:
              backup:
                value: |
                  {"seq":2,"time":1763796000123,"cmd":"Set","key":"greeting","value":"hello","crc":"ee583458"}
                  {"seq":9,"time":1763796000456,"cmd":"Mark","store":2617428344422096,"crc":"e6be2a0e"}
              export:
                value: |
                  {"cmd":"Set","key":"greeting","value":"hello"}
      responses:
        '200':
          $ref: '#/components/responses/Changed'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/PostForbidden'
        '409':
          $ref: '#/components/responses/ForeignBackup'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '415':
          $ref: '#/components/responses/UnusableForm'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    options:
      operationId: changesOptions
      tags: [changes]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/AfterChange'
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Follow'
        - $ref: '#/components/parameters/Durability'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /history:
    get:
      operationId: getHistory
      tags: [changes]
      summary: List who has changed the keys with a prefix, newest change first.
      description: |
        The log of a prefix: every change that the server still has, with its revision, time, writer and size. It needs
        the permission `write`, and has only the keys that the token may write. `partial` says if it may lack changes.

        The work for a page is bounded. So a page may be short or empty, and still have `next`. Go on until `next` is
        null. To see what the changes did, use `diff` of `/changes`.

        Each shard has its own history. A request is proxied if one other shard owns all keys with the prefix. Otherwise
        the log has only the keys of this shard. A server whose version lacks this path responds with 404.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/LogSince'
        - $ref: '#/components/parameters/LogUntil'
        - $ref: '#/components/parameters/LogBy'
        - $ref: '#/components/parameters/LogInclude'
        - $ref: '#/components/parameters/LogLimit'
        - $ref: '#/components/parameters/LogNext'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '200':
          $ref: '#/components/responses/Log'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headHistory
      tags: [changes]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/LogSince'
        - $ref: '#/components/parameters/LogUntil'
        - $ref: '#/components/parameters/LogBy'
        - $ref: '#/components/parameters/LogInclude'
        - $ref: '#/components/parameters/LogLimit'
        - $ref: '#/components/parameters/LogNext'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '200':
          $ref: '#/components/responses/Log'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '429':
          $ref: '#/components/responses/TooManyRequests'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/ReadFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: historyOptions
      tags: [changes]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Prefix'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /compact:
    get:
      operationId: getCompaction
      tags: [store]
      summary: Get the progress of the running compaction, or the result of the last one.
      parameters:
        - $ref: '#/components/parameters/Run'
      responses:
        '200':
          $ref: '#/components/responses/Compaction'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headCompaction
      tags: [store]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/Run'
      responses:
        '200':
          $ref: '#/components/responses/Compaction'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    post:
      operationId: compact
      tags: [store]
      summary: Compact the log.
      description: |
        Frees disk space by rewriting segments of the log without their stale records. It rewrites each segment whose
        stale share is at least a quarter of `--compact-percent`. With `full` it rewrites every segment that has a stale
        record. Reads and writes continue meanwhile. Without `full`, a node of a cluster spares the segments that
        another member still needs to catch up.

        The server responds when the compaction has finished. If a compaction is already running, the request waits for
        it. If that compaction rewrites less than the request asks for, the request waits for the next one. With
        `Prefer: respond-async` the server responds at once, and `Location` names the page with the progress and the
        result.

        After a successful `full` compaction, no file of this node has a value that was deleted or overwritten before
        the request. If the node cannot ensure that, the request fails with 503: the node has no leader, or a client is
        still reading such a value that is large. With `consistency=stale` a node needs no leader, but may miss the
        latest deletes. An export or a change feed that began before the delete may still send the value.

        A compaction that fails loses no data.
      parameters:
        - $ref: '#/components/parameters/Full'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          $ref: '#/components/responses/Compaction'
        '202':
          $ref: '#/components/responses/CompactionStarted'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/Forbidden'
        '409':
          $ref: '#/components/responses/CompactionCancelled'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/CompactionFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    delete:
      operationId: cancelCompaction
      tags: [store]
      summary: Cancel the running compaction.
      description: |
        The request does not wait for the compaction to stop. The response is 202 if a compaction is running, and 200 if
        not. Segments that are already rewritten stay. Requests that wait for the compaction get 409
        `compaction-cancelled`.
      responses:
        '200':
          $ref: '#/components/responses/Compaction'
        '202':
          $ref: '#/components/responses/CompactionStopping'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: compactionOptions
      tags: [store]
      summary: List the supported methods; also for CORS preflight requests.
      parameters:
        - $ref: '#/components/parameters/Run'
        - $ref: '#/components/parameters/Full'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /stats:
    get:
      operationId: getStats
      tags: [store]
      summary: Get statistics.
      parameters:
        - $ref: '#/components/parameters/Traffic'
        - $ref: '#/components/parameters/HistoryState'
        - $ref: '#/components/parameters/MemoryState'
      responses:
        '200':
          $ref: '#/components/responses/Stats'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headStats
      tags: [store]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/Traffic'
        - $ref: '#/components/parameters/HistoryState'
        - $ref: '#/components/parameters/MemoryState'
      responses:
        '200':
          $ref: '#/components/responses/Stats'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: statsOptions
      tags: [store]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /cluster:
    get:
      operationId: getCluster
      tags: [store]
      summary: Get the members of the Raft cluster.
      description: |
        Shows the leader and the replication progress of each node. Any node responds, even while a new cluster waits
        for its last node. A server that is not in a cluster responds with 404.
      parameters:
        - $ref: '#/components/parameters/CopyProgress'
        - $ref: '#/components/parameters/Room'
      responses:
        '200':
          $ref: '#/components/responses/Cluster'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headCluster
      tags: [store]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/CopyProgress'
        - $ref: '#/components/parameters/Room'
      responses:
        '200':
          $ref: '#/components/responses/Cluster'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    post:
      operationId: changeCluster
      tags: [store]
      summary: Change the cluster's membership, or transfer leadership.
      description: |
        Give exactly one of `add`, `remove`, `replace` and `lead`. Any node accepts the request, and the leader decides
        on it. The response comes when the change has begun and cannot be lost. A new node then fetches the store's
        data. Its role is `joining` until it has caught up; then it counts toward the quorum.

        A node must be running before it is added. It needs an empty directory, and `--peers` must list this cluster's
        addresses and its own. The leader refuses to remove a node if too few of the other nodes are up to form a
        quorum.
      parameters:
        - name: add
          in: query
          description: The address of the node to add.
          schema:
            type: string
          example: d.example:7070
        - name: copy
          in: query
          description: |
            With `add`: the node becomes a read replica. It never counts toward the quorum or becomes the leader.
          allowEmptyValue: true
          schema:
            type: boolean
        - name: remove
          in: query
          description: The address of the node to remove.
          schema:
            type: string
          example: c.example:7070
        - name: replace
          in: query
          description: The address of the node to remove once the node in `by` has caught up.
          schema:
            type: string
          example: c.example:7070
        - name: by
          in: query
          description: |
            With `replace`: the address of the new node. For a node that has lost its disk, both addresses are the same.
          schema:
            type: string
          example: d.example:7070
        - name: lead
          in: query
          description: The address of the node that is to become the leader. The response comes when it is the leader.
          schema:
            type: string
          example: b.example:7070
      responses:
        '202':
          $ref: '#/components/responses/Cluster'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/Forbidden'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '409':
          $ref: '#/components/responses/MembersUnchanged'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: clusterOptions
      tags: [store]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /places:
    get:
      operationId: getPlaces
      tags: [store]
      summary: 'Get the placement map: which shard owns which prefix.'
      description: |
        Sharding is by key prefix. Each entry names the owner of a prefix, and any move in progress. The longest
        matching prefix wins. This shard owns all other keys.
      parameters:
        - $ref: '#/components/parameters/Peer'
        - $ref: '#/components/parameters/AryavarthStore'
        - $ref: '#/components/parameters/AryavarthStorePasses'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '200':
          $ref: '#/components/responses/Places'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headPlaces
      tags: [store]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/Peer'
        - $ref: '#/components/parameters/AryavarthStore'
        - $ref: '#/components/parameters/AryavarthStorePasses'
        - $ref: '#/components/parameters/Consistency'
      responses:
        '200':
          $ref: '#/components/responses/Places'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    put:
      operationId: putPlace
      tags: [store]
      summary: Run one step of moving a prefix to another shard, or repair the routes.
      description: |
        The command `aryavarth move` runs all steps in order. A shard refuses a step that is out of order with 409
        `place-unchanged`. It responds with 409 `not-copied` if the target lacks a change under the prefix. The
        ETag of the response is the revision of this step. If the step begins a move, that revision also identifies the
        move.

        A step that begins a move or gives its prefix away may also name longer prefixes, each with its present state.
        These stay as they are. `aryavarth places --winner` uses that.

        If the shard has lost its placement map (503 `place-unknown`), send the whole map as the body.

        **Repair**: with `If-Match`, the body is the whole new map. The response is 412 if the map has changed since
        that ETag. It is 409 `place-unchanged` if the new map would change which keys the shard owns, or an entry that is
        moving. The shard computes `move`, `since`, `claimed` and `self` itself.
      parameters:
        - $ref: '#/components/parameters/PlacesIfMatch'
        - $ref: '#/components/parameters/AryavarthStore'
        - $ref: '#/components/parameters/AryavarthStorePasses'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/Places'
            examples:
              away:
                summary: Hand the prefix over to the shard that has copied its keys
                value:
                  photos/:
                    state: away
                    at: 'http://b.example:8080'
                    move: 900
                    copied: 350233
      responses:
        '204':
          $ref: '#/components/responses/Replaced'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '409':
          $ref: '#/components/responses/PlaceUnchanged'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '413':
          $ref: '#/components/responses/ValueTooLarge'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '500':
          $ref: '#/components/responses/WriteFailed'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
        '507':
          $ref: '#/components/responses/NoSpace'
    options:
      operationId: placesOptions
      tags: [store]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /metrics:
    get:
      operationId: getMetrics
      tags: [store]
      summary: Get Prometheus metrics.
      description: |
        The Prometheus text format, version 0.0.4. The server also responds while it opens the store. `aryavarth_ready`
        is then 0, and the metrics of the store are missing.
      responses:
        '200':
          $ref: '#/components/responses/Metrics'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headMetrics
      tags: [store]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/Metrics'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '403':
          $ref: '#/components/responses/NotAllowed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: metricsOptions
      tags: [store]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /whoami:
    get:
      operationId: getWhoami
      tags: [help]
      summary: Get the name and the permissions of the token.
      description: |
        For each permission, the response lists the key prefixes that it covers, percent-encoded. An empty prefix means
        all keys. Without a token, `name` is null and the permissions are those of anonymous clients.
      parameters:
        - $ref: '#/components/parameters/TokenIsRequired'
      responses:
        '200':
          $ref: '#/components/responses/Whoami'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headWhoami
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/TokenIsRequired'
      responses:
        '200':
          $ref: '#/components/responses/Whoami'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: whoamiOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /livez:
    parameters:
      - $ref: '#/components/parameters/Verbose'
    get:
      operationId: getLive
      tags: [probes]
      summary: 'Liveness probe: is the process alive?'
      description: Checks only that the process responds. If it does not, restart it.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headLive
      tags: [probes]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: liveOptions
      tags: [probes]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /readyz:
    parameters:
      - $ref: '#/components/parameters/Verbose'
      - $ref: '#/components/parameters/Reads'
      - $ref: '#/components/parameters/Exclude'
    get:
      operationId: getReady
      tags: [probes]
      summary: 'Readiness probe: can the server handle requests?'
      description: |
        Checks `replay` (the log has been read), `log` (writes are accepted), `disk` (there is space) and `drain` (the
        server is not stopping). A shard also checks `places` (it has its placement map), and a server with
        `--await-data` checks `data` (the store is not new). `data` also fails during an unfinished restore.
        Failed checks are always listed. In a cluster, a line that
        begins with `[!]` names each node whose clock differs by a second or more. Clock skew does not fail the probe.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/NotReady'
    head:
      operationId: headReady
      tags: [probes]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/NotReady'
    options:
      operationId: readyOptions
      tags: [probes]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /healthz:
    parameters:
      - $ref: '#/components/parameters/Verbose'
      - $ref: '#/components/parameters/Reads'
      - $ref: '#/components/parameters/Exclude'
    get:
      operationId: getHealth
      tags: [probes]
      summary: The same as /readyz.
      description: |
        Checks `replay` (the log has been read), `log` (writes are accepted), `disk` (there is space) and `drain` (the
        server is not stopping). A shard also checks `places` (it has its placement map), and a server with
        `--await-data` checks `data` (the store is not new). `data` also fails during an unfinished restore.
        Failed checks are always listed. In a cluster, a line that
        begins with `[!]` names each node whose clock differs by a second or more. Clock skew does not fail the probe.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/NotReady'
    head:
      operationId: headHealth
      tags: [probes]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/ProbeOk'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/NotReady'
    options:
      operationId: healthOptions
      tags: [probes]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /:
    get:
      operationId: getRoot
      tags: [help]
      summary: Get help, as text for curl or as a page for browsers.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Help'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headRoot
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Help'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: rootOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /openapi.yaml:
    get:
      operationId: getOpenapi
      tags: [help]
      summary: Get this description.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Openapi'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headOpenapi
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Openapi'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: openapiOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /openapi.json:
    get:
      operationId: getOpenapiJson
      tags: [help]
      summary: Get this description as JSON.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/OpenapiJson'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headOpenapiJson
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/OpenapiJson'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: openapiJsonOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /docs:
    get:
      operationId: getDocs
      tags: [help]
      summary: Get a page with every operation.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Docs'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headDocs
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Docs'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: docsOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /browse:
    get:
      operationId: getBrowse
      tags: [help]
      summary: Get the web UI that shows and edits keys.
      description: |
        For browsers. The URL fragment can name a prefix or a key, encoded as in a path: `/browse#prefix=notes/` or
        `/browse#key=notes/readme`. It also keeps the search, the delimiter and whether values are shown:
        `/browse#contains=host&delimiter=:&values`.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Browse'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headBrowse
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Browse'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: browseOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /style.css:
    get:
      operationId: getStyle
      tags: [help]
      summary: Get the style sheet of the pages.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Style'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headStyle
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Style'
        '304':
          $ref: '#/components/responses/PageNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: styleOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /aryavarth.js:
    get:
      operationId: getModule
      tags: [help]
      summary: Get the JavaScript client module for web pages.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Module'
        '304':
          $ref: '#/components/responses/ModuleNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headModule
      tags: [help]
      summary: The same as GET, without the body.
      parameters:
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          $ref: '#/components/responses/Module'
        '304':
          $ref: '#/components/responses/ModuleNotModified'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '412':
          $ref: '#/components/responses/PreconditionFailed'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: moduleOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /problems:
    get:
      operationId: getProblems
      tags: [help]
      summary: List every error with its cause and remedy.
      description: '`Accept` selects the format: `text/plain` (the default), `text/html` or `application/json`.'
      responses:
        '200':
          $ref: '#/components/responses/ProblemPage'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headProblems
      tags: [help]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/ProblemPage'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: problemsOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
  /problems/{slug}:
    parameters:
      - $ref: '#/components/parameters/Slug'
    get:
      operationId: getProblem
      tags: [help]
      summary: Get the explanation of an error.
      description: '`Accept` selects the format: `text/plain` (the default), `text/html` or `application/json`.'
      responses:
        '200':
          $ref: '#/components/responses/ProblemPage'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    head:
      operationId: headProblem
      tags: [help]
      summary: The same as GET, without the body.
      responses:
        '200':
          $ref: '#/components/responses/ProblemPage'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '404':
          $ref: '#/components/responses/NoSuchResource'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
    options:
      operationId: problemOptions
      tags: [help]
      summary: List the supported methods; also for CORS preflight requests.
      responses:
        '204':
          $ref: '#/components/responses/Options'
        '400':
          $ref: '#/components/responses/BadRequest'
        '401':
          $ref: '#/components/responses/TokenRequired'
        '414':
          $ref: '#/components/responses/TooLong'
        '417':
          $ref: '#/components/responses/ExpectationFailed'
        '421':
          $ref: '#/components/responses/HostNotServed'
        '431':
          $ref: '#/components/responses/HeadersTooLarge'
        '501':
          $ref: '#/components/responses/NotImplemented'
        '503':
          $ref: '#/components/responses/Unavailable'
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: |
        For servers that run with `--tokens`: a token of that file, or a JWT of an issuer that the file names. A JWT has
        at most 16 KiB, and has `iss`, `aud` (or the issuer's `audience-claim`), `exp` and `sub`. It is signed with RS256,
        RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA or HS256. Its streams and waits end when it expires.
    basic:
      type: http
      scheme: basic
      description: The token or the JWT is the password. The user name is ignored.
  parameters:
    Key:
      name: key
      in: path
      required: true
      x-tail: true
      description: |
        1 to 1024 bytes (`--max-key-bytes`), percent-encoded. Slashes need no encoding. A segment `.` or `..` gets 400
        `dot-segment`, because clients and proxies remove such segments. Write such a key in base64url, under
        `/keys-b64/`.
      schema:
        type: string
        minLength: 1
      examples:
        plain:
          value: greeting
        slash:
          summary: The key a/b
          value: a%2Fb
    Prefix:
      name: prefix
      in: query
      required: false
      description: |
        Only keys that begin with these bytes.
      schema:
        type: string
      example: a/
    PrefixRemoved:
      name: prefix
      in: query
      required: true
      allowEmptyValue: true
      description: Delete the keys that begin with these bytes.
      schema:
        type: string
      example: queue/
    Confirm:
      name: confirm
      in: query
      required: false
      allowEmptyValue: true
      description: Required to delete all keys, with an empty prefix.
      schema:
        type: boolean
    Start:
      name: start
      in: query
      required: false
      description: |
        Only this key and those after it. Cannot be combined with `after`.
      schema:
        type: string
      example: a
    After:
      name: after
      in: query
      required: false
      description: |
        Only keys after this one, which need not exist.
      schema:
        type: string
      example: a/0
    End:
      name: end
      in: query
      required: false
      description: |
        Only keys before this one.
      schema:
        type: string
      example: b
    Limit:
      name: limit
      in: query
      required: false
      description: The maximum number of keys and prefixes on a page. A `text/plain` list without it has all keys.
      schema:
        type: integer
        minimum: 1
        maximum: 1000
        default: 100
    Reverse:
      name: reverse
      in: query
      required: false
      allowEmptyValue: true
      description: List in descending order.
      schema:
        type: boolean
    Delimiter:
      name: delimiter
      in: query
      required: false
      description: |
        Group keys like files in directories. Keys with these bytes somewhere after `prefix` are not listed. Instead,
        `prefixes` has their common prefix once, up to and including the first delimiter. The number of keys in a group
        does not make the request slower.
      schema:
        type: string
        minLength: 1
      example: /
    Contains:
      name: contains
      in: query
      required: false
      description: |
        Search: list only the keys that contain these bytes, ignoring the case of ASCII letters. The whole key is
        searched, with its prefix. With `delimiter`, a group is listed if one of its keys matches. There are no
        wildcards.

        A page searches a few thousand keys, and fewer if they are long. So it can be short or empty, and still have a
        `next`. A count, a multi-get and a delete refuse this parameter. A page of a shard whose version lacks it is
        503 `place-unreachable`.
      schema:
        type: string
      example: greet
    Include:
      name: include
      in: query
      required: false
      description: |
        More about each key: `meta` adds content type, time and other metadata, `value` the value, `meta,value` both.
        `by` adds the writer of each key that the client may write, in a list but not in a multi-get.
        `bytes` needs `count`, and adds the size of the counted keys. A shard whose version lacks a word answers 400.
        Old versions of a key do not count in `bytes`.
      schema:
        type: string
        pattern: '^((meta|value|by)(,(meta|value|by))*|bytes(,bytes)*)$'
      examples:
        both:
          value: meta,value
        meta:
          value: meta
    Count:
      name: count
      in: query
      required: false
      allowEmptyValue: true
      description: |
        Return the number of keys instead of a page. Works with `prefix`, `start`, `after`, `end` and `include=bytes`
        only. Writes continue while the server counts. As text, the response is the number, and the bytes after a space.
      schema:
        type: boolean
    Shards:
      name: shards
      in: query
      required: false
      x-depends-on: the parameter `count`
      description: |
        With `count`: add up the keys of all shards, one key range after the other. The sum is not of one moment, but no
        key is counted twice. The `detail` of a problem names the range that has failed. Without `shards`, a count that
        spans shards gets 409 `lives-elsewhere`.
      schema:
        type: string
        enum: [all]
      example: all
    ShardsRemoved:
      name: shards
      in: query
      required: false
      x-depends-on: the parameter `move`, which it excludes
      description: |
        Delete in all shards, one key range after the other. The `detail` of a problem names the range that has failed,
        and `deleted` counts the keys that are known to be gone. Without `shards`, a delete that spans shards gets 409
        `lives-elsewhere`.
      schema:
        type: string
        enum: [all]
      example: all
    StartRemoved:
      name: start
      in: query
      required: false
      x-depends-on: the parameter `shards`
      description: 'With `shards`: delete only this key and those after it.'
      schema:
        type: string
      example: queue/1
    EndRemoved:
      name: end
      in: query
      required: false
      x-depends-on: the parameter `shards`
      description: 'With `shards`: delete only keys before this one.'
      schema:
        type: string
      example: queue/5
    Next:
      name: next
      in: query
      required: false
      description: 'The pagination cursor: the value of `next` on the previous page.'
      schema:
        type: string
      x-depends-on: the previous page
    NamedKeys:
      name: key
      in: query
      required: false
      description: 'Multi-get: a key to read. Repeat the parameter for each key.'
      style: form
      explode: true
      schema:
        type: array
        maxItems: 1000
        items:
          type: string
          minLength: 1
      example: [greeting, a/b]
    NamedKeys64:
      name: key_b64
      in: query
      required: false
      description: The same as `key`, in base64url or base64, for keys with any bytes. Both can be mixed.
      style: form
      explode: true
      schema:
        type: array
        maxItems: 1000
        items:
          type: string
          minLength: 2
      example: [YS9i]
    At:
      name: at
      in: query
      required: false
      description: |
        Point-in-time read: the state after the last change up to this point. Give a time ago (`7d`, `1h30m`), a date in
        UTC, an RFC 3339 time, or a revision, also as a quoted ETag. A time needs `Z` or its offset. The seconds are
        optional, and a space may stand for the `T` or the `+`. A revision inside a transaction means its end. `42~`
        means just before revision 42, and before its whole transaction.

        A time before a backup was restored into the store gets 410. So does a time that a wrong clock has made
        ambiguous. A revision inside a gap that the store has skipped gets 400. A time is ambiguous if it matches
        several revisions whose results differ. The problem then names these revisions.

        A prefix of `--history-except` has its own `since`, which `history` of its keys shows. For an earlier time, a
        read of such a key gets 410, unless the key is unchanged since, or `at` is the revision of a version that is
        still stored. An undo or export within the prefix gets 410. One that spans the prefix has the other keys,
        `partial` in its `Mark`, and the header `Aryavarth-History-Except`.

        The revision of a change that was dropped in this way still works for other keys, but its time and its
        transaction are unknown. That has two effects, which you avoid by asking for a time. First, the response is 410
        if the change may have begun a transaction with other keys, or if the store's revisions may have jumped over it.
        Second, a value may have expired between the stored changes before and after it. Then a read of that key gets
        410, and an export or a diff has the value with its `expires`.
      schema:
        type: [string, integer]
      examples:
        ago:
          value: 2h
        time:
          value: '2026-12-15T14:30Z'
        number:
          value: '9'
      x-depends-on: the time, and how far the history reaches
    Undo:
      name: undo
      in: query
      required: false
      description: |
        Return an undo plan: the changes that restore the state at this time or revision. The formats are those of `at`.
      schema:
        type: [string, integer]
      example: 2h
      x-depends-on: the time, and how far the history reaches
    UndoLimit:
      name: limit
      in: query
      required: false
      description: |
        With `undo` or `diff`: the maximum number of keys on a page. Without it, the response has all keys.
      schema:
        type: integer
        minimum: 1
        maximum: 1000000
      x-depends-on: whether `undo` or `diff` is there
    UndoNext:
      name: next
      in: query
      required: false
      description: |
        With `undo` or `diff`: the value of `next` in the `Mark` of the previous page.
      schema:
        type: string
      x-depends-on: the previous page
    UndoDeleted:
      name: deleted
      in: query
      required: false
      allowEmptyValue: true
      description: |
        With `undo`: bring back only the keys that have no value now, and leave all others as they are.
      schema:
        type: boolean
      x-depends-on: whether `undo` is there
    Diff:
      name: diff
      in: query
      required: false
      description: |
        Return the keys that were added, changed or deleted since this time or revision. The formats are those of `at`.
      schema:
        type: [string, integer]
      example: 2h
      x-depends-on: the time, and how far the history reaches
    DiffUntil:
      name: until
      in: query
      required: false
      description: |
        With `diff`: compare with the state at this later time or revision, not with the present one. An expiry then
        counts from its `Expire` line, unless the value was written in between.
      schema:
        type: [string, integer]
      x-depends-on: whether `diff` is there
    DiffInclude:
      name: include
      in: query
      required: false
      description: |
        With `diff`: `value` adds the old and the new value, unless it is longer than 1 MiB.
      schema:
        type: string
        enum: [value]
      x-depends-on: whether `diff` is there
    LogSince:
      name: since
      in: query
      required: false
      description: |
        Only changes after this time or revision, which the store must have reached. The formats are those of `at`.
      schema:
        type: [string, integer]
      example: 1d
      x-depends-on: the time
    LogUntil:
      name: until
      in: query
      required: false
      description: |
        Only changes up to this time or revision. It must not come before `since`.
      schema:
        type: [string, integer]
      x-depends-on: the time, and `since`
    LogBy:
      name: by
      in: query
      required: false
      description: |
        Only the changes of the writer with exactly this name.
      schema:
        type: string
        minLength: 1
      example: deploy
    LogInclude:
      name: include
      in: query
      required: false
      description: |
        `value` adds the value of each `Set`, unless it is longer than 1 MiB.
      schema:
        type: string
        enum: [value]
    LogLimit:
      name: limit
      in: query
      required: false
      description: |
        The maximum number of changes on a page.
      schema:
        type: integer
        minimum: 1
        maximum: 1000
        default: 100
    LogNext:
      name: next
      in: query
      required: false
      description: |
        The value of `next` on the previous page. Repeat the other parameters. The cursor holds the range, so an age
        in `since` or `until` does not drift.
      schema:
        type: string
      x-depends-on: the previous page
    History:
      name: history
      in: query
      required: false
      allowEmptyValue: true
      description: List the history of the key as JSON, newest change first.
      schema:
        type: boolean
      x-depends-on: whether `at` is there
    HistoryLimit:
      name: limit
      in: query
      required: false
      description: |
        With `history`: the maximum number of changes on a page.
      schema:
        type: integer
        minimum: 1
        maximum: 1000
        default: 100
      x-depends-on: whether `history` is there
    HistoryNext:
      name: next
      in: query
      required: false
      description: |
        With `history`: the value of `next` on the previous page.
      schema:
        type: string
      x-depends-on: the previous page
    AfterChange:
      name: after
      in: query
      required: false
      description: |
        Only changes after this revision. 0, the default, means everything. `now` means only future changes. If the
        request does not wait for any, the response is one `Mark` with the current revision.
      schema:
        type: [integer, string]
        pattern: '^(now|[0-9]+)$'
      examples:
        number:
          value: '9'
        now:
          value: now
    Follow:
      name: follow
      in: query
      required: false
      allowEmptyValue: true
      x-endless: true
      description: 'Watch: keep the response open, and send each change when it is committed.'
      schema:
        type: boolean
    LastEventIdInUrl:
      name: lastEventId
      in: query
      required: false
      allowEmptyValue: true
      description: The same as the header `Last-Event-ID`, for `EventSource` polyfills that cannot send it.
      schema:
        type: string
      example: '9'
    ExpectedStore:
      name: store
      in: query
      required: false
      description: |
        The expected store ID, from `store` in a `Mark`. The response is 409 if the server has another store, or no
        longer has all changes after `after`. With `after=9007199254740991`, the expected store sends a `Reset` and all
        keys.
      schema:
        type: integer
        minimum: 1
        maximum: 9007199254740991
      example: 2617428344422096
    ExpectedTimeline:
      name: timeline
      in: query
      required: false
      description: |
        The `timeline` of the `Mark` whose `seq` is `after`. It reveals a disk that was rolled back to a snapshot, and
        has used that revision again. With `store`, the response is then 409 `changes-forgotten`, whose problem has
        the member `timeline`. Otherwise it is a `Reset` and all keys. Ignored with `Last-Event-ID`.
      schema:
        type: integer
        minimum: 1
        maximum: 9007199254740991
      example: 5161852333811861
    LastEventId:
      name: Last-Event-ID
      in: header
      description: The same as `after`, which it overrides. `EventSource` sends it after a lost connection.
      schema:
        type: integer
        minimum: 0
      example: 9
    PreferWait:
      name: Prefer
      in: header
      description: |
        Long polling: with `wait=N`, wait up to N seconds for a change. N is at most 50. It may be written as a TTL is,
        such as `1.5` or `30s`, and is rounded up.
      schema:
        type: string
      example: wait=30
      x-generated: ['wait=0', 'wait=x']
    Key64:
      name: key64
      in: path
      required: true
      description: |
        The key in base64url (RFC 4648, section 5), with all of its padding or none. Otherwise 400 `bad-key-encoding`.
      schema:
        type: string
        minLength: 2
      example: YS9i
    Slug:
      name: slug
      in: path
      required: true
      x-tail: true
      description: The last part of a problem's `type`.
      schema:
        type: string
      example: key-not-found
    Traffic:
      name: traffic
      in: query
      required: false
      allowEmptyValue: true
      description: Also report the requests and the latency of the last five minutes.
      schema:
        type: boolean
    HistoryState:
      name: history
      in: query
      required: false
      allowEmptyValue: true
      description: Also report whether history was dropped early.
      schema:
        type: boolean
    CopyProgress:
      name: progress
      in: query
      required: false
      allowEmptyValue: true
      description: Also report which nodes are copying the store, and how far they are.
      schema:
        type: boolean
    Room:
      name: room
      in: query
      required: false
      allowEmptyValue: true
      description: Also report how much more each node can hold.
      schema:
        type: boolean
    MemoryState:
      name: memory
      in: query
      required: false
      allowEmptyValue: true
      description: Also report the memory limit, and how much of it the keys take.
      schema:
        type: boolean
    Verbose:
      name: verbose
      in: query
      required: false
      allowEmptyValue: true
      description: Also list the checks that passed.
      schema:
        type: boolean
    Reads:
      name: reads
      in: query
      required: false
      allowEmptyValue: true
      description: |
        Ask only whether a linearizable read would succeed, as it does with a full disk. Omits the checks `log` and
        `disk`. A cluster's node adds `read` (a quorum confirms that it has the latest writes), and fails while it joins.
      schema:
        type: boolean
    Exclude:
      name: exclude
      in: query
      required: false
      description: With `data`, omit that check, to ask whether a new store is ready for a restore or a move.
      schema:
        type: string
      example: data
    TokenIsRequired:
      name: required
      in: query
      required: false
      allowEmptyValue: true
      description: |
        Without a token the response is 401, so that a browser asks for one. A server without `--tokens` ignores this.
      schema:
        type: boolean
    Move:
      name: move
      in: query
      required: false
      x-depends-on: whether the shard has such a move
      description: |
        The changes belong to this move (PUT `/places`). If the move has ended, they get 503 `place-moves`. Needs the
        permission `write` for all keys.
      schema:
        type: integer
        minimum: 1
      example: 900
    Restoring:
      name: restoring
      in: query
      required: false
      allowEmptyValue: true
      description: |
        For `aryavarth restore`: a line may set the restore flag, the key `aryavarth:restoring`. Until that key is deleted,
        requests for other keys get 503 `awaiting-data`. The key needs the permission `write` for all keys. Without
        this parameter, a line that sets the key changes nothing.
      schema:
        type: boolean
    Run:
      name: run
      in: query
      required: false
      description: |
        The number of the compaction to report, instead of the last one. The response is 404 if that compaction was
        cancelled before it began, or if more than 256 followed it.
      schema:
        type: integer
        minimum: 1
    Full:
      name: full
      in: query
      required: false
      allowEmptyValue: true
      description: Rewrite every segment that has a stale record, and delete all history.
      schema:
        type: boolean
    Peer:
      name: peer
      in: query
      required: false
      allowEmptyValue: true
      description: |
        A prefix whose entry in the placement map names another shard, in `to` or `at`; otherwise 400. The request is
        proxied to that shard, so the response shows whether this shard can reach it.
      schema:
        type: string
      example: photos/
      x-depends-on: the placement map
    PlacesIfMatch:
      name: If-Match
      in: header
      required: false
      x-depends-on: the placement map
      description: The ETag of GET `/places`. It makes the request a repair.
      schema:
        type: string
      example: '"900"'
    AryavarthStore:
      name: Aryavarth-Store
      in: header
      required: false
      x-depends-on: the shard ID
      description: |
        The ID of the shard that the request is for. Any other store responds with 503 `place-unknown`, before it reads
        the body. Shards and commands send this header along a route, with any request for keys or changes, too.
      schema:
        type: integer
        format: int64
        minimum: 1
      example: 8558260066340210
    AryavarthStorePasses:
      name: Aryavarth-Store-Passes
      in: header
      required: false
      x-depends-on: the header `Aryavarth-Store`
      description: |
        How often the request had been proxied when it got `Aryavarth-Store`; a client sends 0. If the request was
        proxied since, the server ignores `Aryavarth-Store`, because an older version passes it on to a third shard.
      schema:
        type: integer
        minimum: 0
      example: 0
    Consistency:
      name: consistency
      in: query
      required: false
      description: |
        Read consistency in a cluster. A `linearizable` read, the default, sees every write that was acknowledged before
        the request. A `stale` read returns this node's data at once. Without a cluster both are the same.
      schema:
        type: string
        enum: [linearizable, stale]
    Durability:
      name: durability
      in: query
      required: false
      description: |
        The minimum durability of this write. `always`: fsync before the response. `interval`: fsync soon after the
        response (`--sync-interval-ms`). `never`: the operating system decides when the write reaches the disk. If the
        server's `--durability` is stronger, that applies. Other values get 400 `bad-durability`.
      schema:
        type: string
        enum: [always, interval, never]
    Incr:
      name: incr
      in: query
      required: true
      allowEmptyValue: true
      description: The amount to add, which may be negative or 0. Without a value it is 1.
      schema:
        type: integer
        format: int64
      example: 1
    Min:
      name: min
      in: query
      required: false
      description: The lowest result that is allowed.
      schema:
        type: integer
        format: int64
      example: 0
    Max:
      name: max
      in: query
      required: false
      description: The highest result that is allowed. It cannot be below `min`.
      schema:
        type: integer
        format: int64
      example: 100
    Lock:
      name: lock
      in: query
      required: false
      allowEmptyValue: true
      description: Acquire or release the lock of the key, instead of writing the key.
      schema:
        anyOf:
          - type: boolean
          - type: string
            enum: ['', '1', 'true', '0', 'false']
      example: 'true'
      x-depends-on: who holds the lock
    Renew:
      name: renew
      in: query
      required: false
      allowEmptyValue: true
      description: |
        With `lock` and a TTL: renew the holder's lock, so that it expires that long from now. Its text and metadata
        stay.
      schema:
        anyOf:
          - type: boolean
          - type: string
            enum: ['', '1', 'true', '0', 'false']
      example: 'true'
      x-depends-on: whether `lock` and a TTL are there
    LockId:
      name: ID
      in: query
      required: false
      description: |
        Fencing: the `ID` in the lock that the client has acquired, or the lock's whole text. If another client holds
        the lock of the key when the write commits, the response is 409 `lock-lost`. Terraform sends this parameter with
        its state. Ignored with `lock`.
      schema:
        type: string
      example: 4f3c1f52-7a0e-0d5c-9a4e-0c1f4b1f9d10
    Fence:
      name: fence
      in: query
      required: false
      allowEmptyValue: true
      description: |
        A write with `ID` also gets 409 `lock-lost` if nobody holds the lock. Other requests accept and ignore this
        parameter, because Terraform uses one URL for all methods.
      schema:
        anyOf:
          - type: boolean
          - type: string
            enum: ['', '1', 'true', '0', 'false']
      example: 'true'
    AryavarthDurability:
      name: Aryavarth-Durability
      in: header
      required: false
      description: |
        The same as the parameter `durability`. If both are given, they must be equal (otherwise 400 `bad-durability`).
      schema:
        type: string
        enum: [always, interval, never]
    IfMatch:
      name: If-Match
      in: header
      description: |
        Compare-and-swap: a list of ETags, of which the current value must have one. `*` means that the key must exist.
        An ETag that a proxy has rewritten matches too: `W/"17"`, `"17-gzip"`. ETags from elsewhere never match. A
        malformed list gets 400 `bad-condition`.
      schema:
        type: string
      example: '"17"'
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: |
        A list of ETags, of which the current value must have none. `*` means that the key must not exist. An ETag that
        a proxy has rewritten matches as in `If-Match`.
      schema:
        type: string
      examples:
        create:
          summary: Create only
          value: '*'
        changed:
          summary: Only if it changed
          value: '"17"'
    IfUnmodifiedSince:
      name: If-Unmodified-Since
      in: header
      description: |
        The current value must not have been written after this date. This header is ignored if there is an `If-Match`,
        if the key does not exist, or if it is not a date in one of the three formats of HTTP.

        The check is safe against concurrent writes: if another write commits first, the server compares the date again.
        A value that was written in the same second as the date counts as later.
      schema:
        type: string
      example: Sat, 22 Nov 2025 07:20:00 GMT
    IfModifiedSince:
      name: If-Modified-Since
      in: header
      description: |
        Return the value only if it was written after this date, or in the same second. This header is ignored if there
        is an `If-None-Match`, or if it is not a date.
      schema:
        type: string
      example: Sat, 22 Nov 2025 07:20:00 GMT
    Range:
      name: Range
      in: header
      description: |
        `bytes=a-b` for the bytes from `a` to `b` (the first is 0), `bytes=a-` for those from `a` on, `bytes=-n` for the
        last `n`.
      schema:
        type: string
      example: bytes=0-1
    IfRange:
      name: If-Range
      in: header
      description: |
        Use `Range` only if the current value has exactly this ETag; otherwise return the whole value. An ETag that a
        proxy has rewritten never matches, because it may belong to compressed bytes. A date never matches, because
        clocks can be set back.
      schema:
        type: string
      example: '"17"'
    ContentEncoding:
      name: Content-Encoding
      in: header
      description: |
        Stored and returned with the value, whose bytes are not changed. At most 255 bytes, a list of codings (otherwise
        400 `bad-content-encoding`). `identity` counts as none.
      schema:
        type: string
        maxLength: 255
      example: gzip
    Metadata:
      name: Aryavarth-Meta-Author
      in: header
      description: |
        Stands for any header `Aryavarth-Meta-NAME`: your own metadata for the value. GET and HEAD return all of them,
        with names in lower case and sorted. A PUT replaces them all.

        There can be up to 64, with at most 4096 bytes together when stored as JSON (otherwise 431
        `metadata-too-large`). Values must be printable ASCII and not empty, and each name can occur once (otherwise 400
        `bad-metadata`).
      schema:
        type: string
      example: John
    Ttl:
      name: ttl
      in: query
      required: false
      description: |
        The TTL: the value expires after this time. With `none` it never expires, even with `--default-ttl`. An invalid
        TTL gets 400 `invalid-parameter`.
      schema:
        $ref: '#/components/schemas/TtlOrNone'
      examples:
        seconds:
          value: 3600
        hours:
          value: 12h
      x-generated: [1, 2, 3155760000, 90s, 15m, 12h, 7d, 2w, none]
    TtlField:
      name: Aryavarth-TTL
      in: header
      description: The same as the parameter `ttl`. If both are given, they must be equal (otherwise 400 `bad-ttl`).
      schema:
        $ref: '#/components/schemas/TtlOrNone'
      example: 3600
    PreferKeysOnly:
      name: Prefer
      in: header
      description: |
        With `keys-only`, a list in `application/x-ndjson` has only the key and `seq`, so the server reads no values.
        It is ignored with `include`, in a multi-get, and by a shard of an older version.
      schema:
        type: string
      example: keys-only
    PreferCounter:
      name: Prefer
      in: header
      description: |
        With `counter=json`, an increment that creates its key stores the type `application/json`, so that clients read
        the counter as a number. An existing key keeps its type. A server of an older version ignores it, also as a leader.
      schema:
        type: string
      example: counter=json
    PreferReturn:
      name: Prefer
      in: header
      description: |
        With `return=representation` the response describes the stored value, and its status is 200 instead of 204.
        `return=minimal` is the default.
      schema:
        type: string
      example: return=representation
    ContentDigest:
      name: Content-Digest
      in: header
      description: |
        Digests of the body (RFC 9530). If the body does not match a `sha-256` or `sha-512`, nothing is stored and the
        response is 400 `digest-mismatch`. Other algorithms are ignored. A malformed header gets 400 `bad-digest`.
      schema:
        type: string
      example: 'sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:'
      x-depends-on: the body
    ReprDigest:
      name: Repr-Digest
      in: header
      description: The same as Content-Digest, because a value is stored as it is sent.
      schema:
        type: string
      example: 'sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:'
      x-depends-on: the body
    WantReprDigest:
      name: Want-Repr-Digest
      in: header
      description: |
        Ask for the digest of the whole value in `Repr-Digest`: `sha-256=N` or `sha-512=N`, where N from 1 to 10 is your
        preference. Anything else is ignored. For a value longer than 1 MiB, only a digest that was stored with it is
        returned.
      schema:
        type: string
      example: sha-256=1
    WantContentDigest:
      name: Want-Content-Digest
      in: header
      description: |
        The same as Want-Repr-Digest, for `Content-Digest`: the digest of the bytes in the response, which for a range
        is the digest of that part.
      schema:
        type: string
      example: sha-256=1
    Prefer:
      name: Prefer
      in: header
      description: '`respond-async`: do not wait for the compaction.'
      schema:
        type: string
      example: respond-async
  requestBodies:
    MergePatch:
      required: false
      x-required-without: ttl
      description: |
        A JSON object. A body without a Content-Type, or with curl's default `application/x-www-form-urlencoded`, is
        accepted too. A request with neither a body nor a TTL gets 400 `bad-patch`.
      content:
        application/merge-patch+json:
          schema:
            $ref: '#/components/schemas/JsonObject'
          examples:
            plan:
              summary: Set one member and remove another
              value:
                plan: pro
                trial: null
        application/json:
          schema:
            $ref: '#/components/schemas/JsonObject'
          examples:
            plan:
              summary: Set one member and remove another
              value:
                plan: pro
                trial: null
  headers:
    AryavarthSeq:
      description: |
        In a cluster: the revision up to which the node had all changes before it responded. In the response to a write:
        any node that has reached this revision has the write.
      schema:
        type: integer
        minimum: 0
      example: 120
    StoreMismatch:
      description: The value of `Aryavarth-Store` in the request, if this store is not that shard.
      schema:
        type: string
        pattern: '^[0-9]+$'
      example: '8558260066340210'
    WWWAuthenticate:
      description: |
        `Basic` makes browsers prompt for a user name and a password. The password is the token; the user name is
        ignored. `Bearer` causes no prompt. The server sends `Bearer` to requests with a Bearer token, and to requests
        of scripts and images in web pages (`Sec-Fetch-Mode`), except for `/whoami?required`.
      schema:
        type: string
      example: Basic realm="aryavarth", charset="UTF-8"
    AccelBuffering:
      description: Tells nginx not to buffer the change feed.
      required: true
      schema:
        type: string
        const: 'no'
      example: 'no'
    ContentLocation:
      description: The path of the key below `/keys/`, if the request used another one.
      schema:
        type: string
      example: /keys/a/b
    ETag:
      description: The revision of the write, in quotes. It is a strong ETag and is never reused.
      required: true
      schema:
        type: string
        pattern: '^"[1-9][0-9]*"$'
      example: '"17"'
    ValueETag:
      description: The revision of the value, in quotes. It is a strong ETag and is never reused. Absent with `history`.
      x-required-without: history
      schema:
        type: string
        pattern: '^"[1-9][0-9]*"$'
      example: '"17"'
    UpdateETag:
      description: |
        The revision of the write, in quotes. Missing if a later increment or patch is part of the same write, because
        the value then differs from this response.
      schema:
        type: string
        pattern: '^"[1-9][0-9]*"$'
      example: '"17"'
    AcceptPatch:
      description: The format of patches that the server accepts.
      required: true
      schema:
        type: string
        const: application/merge-patch+json
      example: application/merge-patch+json
    LastModified:
      description: |
        The end of the second in which the value was written, by the server's clock. It is missing until that second is
        over. So two values of a key never have the same date, unless the clock is set back.
      schema:
        type: string
        pattern: '^(Mon|Tue|Wed|Thu|Fri|Sat|Sun), [0-3][0-9] (Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) [0-9]{4} [0-2][0-9]:[0-5][0-9]:[0-6][0-9] GMT$'
      example: Sun, 06 Nov 1994 08:49:37 GMT
    AcceptRanges:
      description: Ranges of bytes are supported.
      schema:
        type: string
        const: bytes
      example: bytes
    ContentRange:
      description: The position of the part in the value, and the length of the value. With status 416 only the length.
      schema:
        type: string
        pattern: '^bytes (\*|[0-9]+-[0-9]+)/[0-9]+$'
      example: bytes 0-1/5
    ContentEncoding:
      description: The encoding that was stored with the value.
      schema:
        type: string
        maxLength: 255
      example: gzip
    Metadata:
      x-prefix: Aryavarth-Meta-
      description: Stands for every header `Aryavarth-Meta-NAME` that was stored with the value.
      schema:
        type: string
      example: John
    Expires:
      description: The expiry time of the value. Missing if the value has no TTL.
      schema:
        type: string
        format: date-time
      example: '2025-11-22T08:20:00.123Z'
    ReprDigest:
      description: The digest of the whole value, if the request asks for it or if a sha-256 was stored with the value.
      schema:
        type: string
        pattern: '^sha-(256=:[A-Za-z0-9+/]{43}=|512=:[A-Za-z0-9+/]{86}==):$'
      example: 'sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:'
    ContentDigest:
      description: The digest of the bytes in this response, if the request asks for it.
      schema:
        type: string
        pattern: '^sha-(256=:[A-Za-z0-9+/]{43}=|512=:[A-Za-z0-9+/]{86}==):$'
      example: 'sha-256=:LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=:'
    CacheControl:
      description: '`no-cache` for values and pages, `no-store` for everything else.'
      required: true
      schema:
        type: string
        enum: [no-cache, no-store]
      example: no-cache
    ModuleCaching:
      description: |
        A browser may use its cached module while it revalidates, so pages also load while the server is down.
      required: true
      schema:
        type: string
        const: max-age=60, stale-while-revalidate=31536000
      example: max-age=60, stale-while-revalidate=31536000
    BodyTypeOptions:
      description: '`nosniff`, if there is a body.'
      schema:
        type: string
        const: nosniff
      example: nosniff
    ContentTypeOptions:
      description: Always `nosniff`.
      required: true
      schema:
        type: string
        const: nosniff
      example: nosniff
    ContentSecurityPolicy:
      description: |
        `sandbox` for values, so that a stored page cannot act on this origin. Video and audio also have
        `allow-same-origin`, without which browsers do not play them.
      required: true
      schema:
        type: string
      example: sandbox
    ValueSecurityPolicy:
      description: |
        `sandbox`, so that a stored page cannot act on this origin. Video and audio also have `allow-same-origin`.
        Absent with `history`.
      x-required-without: history
      schema:
        type: string
      example: sandbox
    Location:
      description: The path of the key or of the progress page, percent-encoded.
      required: true
      schema:
        type: string
        pattern: '^/[!-~]*$'
      example: /keys/a/b
    RetryAfter:
      description: Wait this many seconds before you try again.
      required: true
      schema:
        type: integer
        minimum: 1
      example: 1
    Allow:
      description: The methods that this path supports.
      required: true
      schema:
        type: string
        pattern: '^(GET|HEAD|PUT|POST|DELETE|OPTIONS|PATCH)(, (GET|HEAD|PUT|POST|DELETE|OPTIONS|PATCH))*$'
      example: 'GET, HEAD, PUT, POST, DELETE, OPTIONS, PATCH'
    PreferenceApplied:
      description: The preference that the server followed.
      schema:
        type: string
        enum: [respond-async, return=representation]
      example: respond-async
    PageTag:
      required: true
      description: |
        A checksum of the page, in quotes. It changes only with the program. It is weak if the response is compressed.
      schema:
        type: string
        pattern: '^(W/)?"[1-9][0-9]*"$'
      example: '"13456789012"'
    ScriptPolicy:
      required: true
      description: The page may run its own script, and send requests to this server only.
      schema:
        type: string
        pattern: "^default-src 'none'; connect-src 'self'; "
      example: "default-src 'none'; connect-src 'self'; img-src data: blob:; media-src blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; style-src 'sha256-...'; script-src 'sha256-...'"
    ProblemPolicy:
      description: 'For HTML: the page may load the server''s style sheet and nothing else.'
      schema:
        type: string
        pattern: "^default-src 'none'; style-src 'self'; "
      example: "default-src 'none'; style-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    Link:
      description: Links to this API description, as OpenAPI and as HTML. In a listing, the link to the next page.
      schema:
        type: string
      example: '</openapi.json>; rel="service-desc", </docs>; rel="service-doc"'
    Vary:
      x-list: true
      description: |
        The request headers that this response depends on. `Origin`: there is a list of allowed origins. `Accept`: at
        `/`, `/keys`, below `/problems`, and for a compressed change feed. `Accept-Encoding`: the response can be
        compressed. `X-Forwarded-Prefix`: the request has one. OPTIONS also has the headers of a CORS preflight, if any
        origins are allowed.
      schema:
        type: string
      example: Origin
    AryavarthDurability:
      description: The durability of this write, if the request asked for one. It may be stronger than that.
      schema:
        type: string
        enum: [always, interval, never]
      example: always
    GzipEncoding:
      description: '`gzip`, if the client accepts it and the response is not short. Otherwise this header is missing.'
      schema:
        type: string
        const: gzip
      example: gzip
    RequestId:
      description: The ID of the request, from the client or from the server. See the introduction.
      schema:
        type: string
        minLength: 1
        maxLength: 128
        pattern: '^[A-Za-z0-9._~:@+=-]+$'
      example: 9f1c03aa5b7d2e11-17
    ServerTiming:
      description: 'How long the steps of the request took, if it has `Prefer: server-timing`.'
      schema:
        type: string
      example: queue;dur=0.041, append;dur=0.022, sync;dur=1.307, total;dur=1.459
    TimingAllowOrigin:
      description: The origin whose pages may read the timing, if there is any.
      schema:
        type: string
      example: https://app.example
    AllowOrigin:
      description: The origin that may read the response.
      schema:
        type: string
      example: https://app.example
    ExposeHeaders:
      description: 'The headers that this origin may read: all of them.'
      schema:
        type: string
      example: '*, Accept-Ranges, Aryavarth-Durability, Aryavarth-Expires, Aryavarth-Seq, Content-Digest, Content-Location, Content-Range, ETag, Link, Location, Preference-Applied, Repr-Digest, Retry-After, Server-Timing, X-Request-Id'
    AllowMethods:
      description: 'In responses to a preflight: the methods that this path supports.'
      schema:
        type: string
        pattern: '^(GET|HEAD|PUT|POST|DELETE|OPTIONS|PATCH)(, (GET|HEAD|PUT|POST|DELETE|OPTIONS|PATCH))*$'
      example: 'GET, HEAD, PUT, POST, DELETE, OPTIONS, PATCH'
    AllowHeaders:
      description: |
        In responses to a preflight: the headers that may be sent. They include those that the preflight asks for, up to
        512 bytes of names.
      schema:
        type: string
      example: 'Aryavarth-Durability, Aryavarth-TTL, Content-Digest, Content-Encoding, Content-Type, If-Match, If-Modified-Since, If-None-Match, If-Range, If-Unmodified-Since, Prefer, Range, Repr-Digest, Want-Content-Digest, Want-Repr-Digest, X-Request-Id, aryavarth-meta-color'
    MaxAge:
      description: 'In responses to a preflight: how many seconds the browser may cache them.'
      schema:
        type: integer
        minimum: 0
      example: 7200
  responses:
    Value:
      description: |
        The value, as bytes of any type. With `history`, the bytes are JSON of the schema `KeyHistory`: the changes of
        the key are in `versions`, and `next` leads to the next page.
      x-schema-with:
        history:
          $ref: '#/components/schemas/KeyHistory'
      headers:
        Content-Location:
          $ref: '#/components/headers/ContentLocation'
        ETag:
          $ref: '#/components/headers/ValueETag'
        Last-Modified:
          $ref: '#/components/headers/LastModified'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Accept-Ranges:
          $ref: '#/components/headers/AcceptRanges'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ValueSecurityPolicy'
        Content-Encoding:
          $ref: '#/components/headers/ContentEncoding'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Meta-Author:
          $ref: '#/components/headers/Metadata'
        Repr-Digest:
          $ref: '#/components/headers/ReprDigest'
        Content-Digest:
          $ref: '#/components/headers/ContentDigest'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/octet-stream:
          schema:
            type: string
            format: binary
          examples:
            text:
              value: hello
        '*/*':
          schema:
            type: string
            format: binary
          examples:
            text:
              value: hello
    Part:
      description: The requested part of the value.
      headers:
        Content-Location:
          $ref: '#/components/headers/ContentLocation'
        ETag:
          $ref: '#/components/headers/ETag'
        Last-Modified:
          $ref: '#/components/headers/LastModified'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Accept-Ranges:
          $ref: '#/components/headers/AcceptRanges'
        Content-Range:
          $ref: '#/components/headers/ContentRange'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ContentSecurityPolicy'
        Content-Encoding:
          $ref: '#/components/headers/ContentEncoding'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Meta-Author:
          $ref: '#/components/headers/Metadata'
        Repr-Digest:
          $ref: '#/components/headers/ReprDigest'
        Content-Digest:
          $ref: '#/components/headers/ContentDigest'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/octet-stream:
          schema:
            type: string
            format: binary
          examples:
            text:
              value: he
        '*/*':
          schema:
            type: string
            format: binary
          examples:
            text:
              value: he
    Locked:
      description: Another client holds the lock. The body is the holder's text.
      headers:
        Content-Location:
          $ref: '#/components/headers/ContentLocation'
        ETag:
          $ref: '#/components/headers/ETag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ContentSecurityPolicy'
        Content-Encoding:
          $ref: '#/components/headers/ContentEncoding'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Meta-Author:
          $ref: '#/components/headers/Metadata'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/octet-stream:
          schema:
            type: string
            format: binary
          examples:
            text:
              value: hello
        '*/*':
          schema:
            type: string
            format: binary
          examples:
            text:
              value: hello
    Removed:
      description: The keys were deleted, or the lock was released.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            type: object
            required: [deleted]
            properties:
              deleted:
                type: integer
                minimum: 0
              partial:
                type: boolean
                description: |
                  True if the token has the permission `write` for only some of these keys. The other keys were not
                  deleted. Otherwise absent.
          examples:
            three:
              value:
                deleted: 3
    Page:
      description: |
        A page of the listing, or the result of a multi-get.

        `application/x-ndjson` has one object per line, with keys and prefixes in one order. The last line has `next`.
        If you received it, you have the whole page.

        `text/plain` has one key or prefix per line, percent-encoded as in a path. A line is a prefix if the delimiter
        occurs in it after `prefix`. With `limit`, only `Link` tells whether more follows.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Link:
          $ref: '#/components/headers/Link'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/Page'
              - $ref: '#/components/schemas/KeyCount'
          examples:
            page:
              value:
                keys:
                  - key: a
                    seq: 17
                    size: 5
                  - key_b64: /w==
                    seq: 4
                    size: 0
                prefixes: [b/]
                next: IujDDGth
            count:
              value:
                count: 3
        application/x-ndjson:
          schema:
            type: string
          x-item-schema:
            description: One of these per line.
            anyOf:
              - $ref: '#/components/schemas/ListedKey'
              - $ref: '#/components/schemas/ListedKeyOnly'
              - $ref: '#/components/schemas/ListedPrefix'
              - $ref: '#/components/schemas/PageEnd'
              - $ref: '#/components/schemas/KeyCount'
          examples:
            page:
              value: |
                {"key":"a","seq":17,"size":5}
                {"prefix":"b/"}
                {"next":null}
        text/plain:
          schema:
            type: string
          examples:
            page:
              value: |
                a
                b%20c/
    NotModified:
      description: If-None-Match names the current value, or the value was not written after If-Modified-Since.
      headers:
        Content-Location:
          $ref: '#/components/headers/ContentLocation'
        ETag:
          $ref: '#/components/headers/ETag'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Last-Modified:
          $ref: '#/components/headers/LastModified'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    Created:
      description: |
        The key is new, and `Location` names it. The body is empty and has no Content-Type. Only with
        `Prefer: return=representation` is it JSON that describes the value.
      headers:
        ETag:
          $ref: '#/components/headers/ETag'
        X-Content-Type-Options:
          $ref: '#/components/headers/BodyTypeOptions'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Location:
          $ref: '#/components/headers/Location'
        Preference-Applied:
          $ref: '#/components/headers/PreferenceApplied'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/ListedKey'
          examples:
            described:
              value:
                key: greeting
                seq: 17
                size: 5
                type: text/plain
                modified: '2025-11-22T07:20:00.123Z'
        '*/*':
          schema:
            $ref: '#/components/schemas/EmptyBody'
          examples:
            empty:
              value: ''
    Replaced:
      description: The value was replaced.
      headers:
        ETag:
          $ref: '#/components/headers/ETag'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    Described:
      description: |
        The value was replaced, and the body describes the new one, as the request prefers. Or the lock was acquired.
      headers:
        ETag:
          $ref: '#/components/headers/ETag'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Preference-Applied:
          $ref: '#/components/headers/PreferenceApplied'
        Vary:
          $ref: '#/components/headers/Vary'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/ListedKey'
          examples:
            described:
              value:
                key: greeting
                seq: 17
                size: 5
                type: text/plain
                modified: '2025-11-22T07:20:00.123Z'
    Counter:
      description: The new number, and a newline.
      headers:
        ETag:
          $ref: '#/components/headers/UpdateETag'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain:
          schema:
            type: string
            pattern: '^-?[0-9]+\n$'
          examples:
            first:
              value: |
                1
    Patched:
      description: The patch was applied. The body is the new value.
      headers:
        ETag:
          $ref: '#/components/headers/UpdateETag'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/JsonObject'
          examples:
            user:
              value:
                name: Ann
                plan: pro
    Renewed:
      description: The value has its new TTL.
      headers:
        ETag:
          $ref: '#/components/headers/UpdateETag'
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    FolderAccepted:
      description: The response of a cache to MKCOL. Keys need no folders, so nothing was stored.
      headers:
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    Deleted:
      description: The key was deleted.
      headers:
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    Options:
      description: The methods that this path supports.
      headers:
        Allow:
          $ref: '#/components/headers/Allow'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
        Access-Control-Allow-Methods:
          $ref: '#/components/headers/AllowMethods'
        Access-Control-Allow-Headers:
          $ref: '#/components/headers/AllowHeaders'
        Access-Control-Max-Age:
          $ref: '#/components/headers/MaxAge'
    Changes:
      description: |
        The change feed. `application/x-ndjson` has one change per line. `text/event-stream` (Server-Sent Events) has
        one in the data of each event. The `id` of an event is its revision. Of a transaction, only the last event has
        an `id`. A stream is gzip only if `Accept` has `compress=allowed`.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-History-Except:
          description: |
            With `undo`, `diff` or `at`: the prefixes that the response leaves out, because `--history-except` has dropped
            their history of that time. Percent-encoded, and separated by commas. Names only prefixes below which the
            caller may write some key. Absent if there are none.
          schema:
            type: string
          example: counters/,sessions/
        X-Accel-Buffering:
          $ref: '#/components/headers/AccelBuffering'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/x-ndjson:
          schema:
            type: string
          x-item-schema:
            anyOf:
              - $ref: '#/components/schemas/Change'
              - $ref: '#/components/schemas/ExportedKey'
              - $ref: '#/components/schemas/Difference'
          examples:
            all:
              value: |
                {"seq":2,"time":1763796000123,"cmd":"Set","key":"greeting","value":"hello","crc":"ee583458"}
                {"seq":9,"time":1763796000456,"cmd":"Mark","store":2617428344422096,"crc":"e6be2a0e"}
            undo:
              value: |
                {"cmd":"Set","key":"greeting","if_seq":7,"type":"text/plain","value":"hello"}
                {"seq":9,"time":1763796000456,"cmd":"Mark","store":2617428344422096,"crc":"e6be2a0e"}
        text/event-stream:
          schema:
            type: string
          x-item-schema:
            $ref: '#/components/schemas/Change'
          examples:
            all:
              value: |
                retry: 2000
                id: 2
                data: {"seq":2,"time":1763796000123,"cmd":"Set","key":"greeting","value":"hello","crc":"ee583458"}

                id: 9
                data: {"seq":9,"time":1763796000456,"cmd":"Mark","store":2617428344422096,"crc":"e6be2a0e"}

    Log:
      description: A page of the log of a prefix.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Log'
          examples:
            page:
              value:
                since: null
                partial: []
                changes:
                  - key: a/workers
                    seq: 1042
                    cmd: Set
                    size: 1
                    modified: '2027-01-04T14:02:11.204Z'
                    by: deploy
                  - key: a/debug
                    seq: 1041
                    cmd: Rm
                    modified: '2027-01-04T14:02:11.198Z'
                    by: deploy
                next: null
    Changed:
      description: |
        All changes were applied. For a transaction, `seqs` has the new revision of each key, and null for a `Check` and
        for the `Rm` of a missing key. For JSON lines, `sets` and `removes` count the lines of each kind, and `seq` is
        the store's latest revision.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Aryavarth-Durability:
          $ref: '#/components/headers/AryavarthDurability'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            oneOf:
              - $ref: '#/components/schemas/BatchResult'
              - $ref: '#/components/schemas/Restored'
          examples:
            batch:
              value:
                seqs: [21, 22, null]
            lines:
              value:
                sets: 1000
                removes: 3
                seq: 4294968299
    Compaction:
      description: The running compaction, or the last one.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Compaction'
          examples:
            finished:
              value:
                state: idle
                run: 1
                runs: 1
                full: false
                logs_before: 3
                logs_after: 1
                bytes_before: 300000
                bytes_after: 100000
                selected_logs: 3
                selected_bytes: 290000
                scanned_bytes: 290000
                written_bytes: 90000
                records_kept: 1000
                records_dropped: 2000
                duration_seconds: 0.012
                reclaimed_bytes: 200000
                result: ok
            running:
              value:
                state: running
                run: 2
                runs: 1
                full: false
                logs_before: 3
                logs_after: 0
                bytes_before: 300000
                bytes_after: 0
                selected_logs: 3
                selected_bytes: 290000
                scanned_bytes: 150000
                written_bytes: 45000
                records_kept: 500
                records_dropped: 1000
                duration_seconds: 0.006
    CompactionStarted:
      description: A compaction is running, or will follow the running one. `Location` names the page with its progress.
      headers:
        Location:
          $ref: '#/components/headers/Location'
        Preference-Applied:
          $ref: '#/components/headers/PreferenceApplied'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Compaction'
          examples:
            running:
              value:
                state: running
                run: 2
                runs: 1
                full: false
                logs_before: 3
                logs_after: 0
                bytes_before: 300000
                bytes_after: 0
                selected_logs: 3
                selected_bytes: 290000
                scanned_bytes: 150000
                written_bytes: 45000
                records_kept: 500
                records_dropped: 1000
                duration_seconds: 0.006
    CompactionStopping:
      description: The compaction was cancelled and will stop soon.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Compaction'
          examples:
            running:
              value:
                state: running
                run: 2
                runs: 1
                full: false
                logs_before: 3
                logs_after: 0
                bytes_before: 300000
                bytes_after: 0
                selected_logs: 3
                selected_bytes: 290000
                scanned_bytes: 150000
                written_bytes: 45000
                records_kept: 500
                records_dropped: 1000
                duration_seconds: 0.006
    Stats:
      description: Current statistics.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Stats'
          examples:
            small:
              value:
                version: X.Y.Z
                durability: always
                store: 2617428344422096
                keys: 2
                keys_with_expiry: 0
                logs: 1
                log_bytes: 420
                live_bytes: 210
                stale_bytes: 90
                seq: 4
                index_bytes: 4096
                disk_free_bytes: 1000000000
                disk_reserve_bytes: 8388608
                history_bytes: 0
                history_since: null
                reads: 7
                sets: 3
                removes: 0
                expired: 0
                cache_bytes: 0
                evicted: 0
                cache_waits: 0
                groups: 3
                syncs: 4
                appended_bytes: 420
                queue_bytes: 0
                flight_bytes: 0
                recovered_records: 0
                recovered_torn_bytes: 0
                recovery_seconds: 0.001
                read_only: false
                disk_full: false
    Places:
      description: The placement map.
      headers:
        ETag:
          description: The revision of the map, for `If-Match`. A store without a map has none.
          schema:
            type: string
        Aryavarth-Store:
          description: The shard ID, by which routes name this shard. If the store ID is another, as after a restore, it follows.
          schema:
            type: string
            pattern: '^[0-9]+(, [0-9]+)?$'
        Aryavarth-Tokens:
          description: |
            For `admin` only: a fingerprint that is the same for servers with the same tokens and permissions, or `none`
            without `--tokens`.
          schema:
            type: string
            pattern: '^(none|[0-9a-f]{64})$'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Places'
          examples:
            one:
              value:
                photos/:
                  state: away
                  at: 'http://b.example:8080'
                  move: 900
                  copied: 350233
    Cluster:
      description: The members of the cluster.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Cluster'
          examples:
            three:
              value:
                leader: 'a.example:7070'
                self: 'b.example:7070'
                term: 3
                members:
                  - address: 'a.example:7070'
                    role: leader
                    connected: true
                    seq: 120
                    lag: 0
                    disk_full: false
                    data_lost: false
                    lagging: false
                    version: X.Y.Z
                    clock_ahead_ms: 0
                  - address: 'b.example:7070'
                    role: follower
                    connected: true
                    seq: 120
                    lag: 0
                    disk_full: false
                    data_lost: false
                    lagging: false
                    version: X.Y.Z
                    clock_ahead_ms: 0
                  - address: 'c.example:7070'
                    role: follower
                    connected: false
                    seq: 97
                    lag: 23
                    disk_full: false
                    data_lost: false
                    lagging: false
                    version: 0.1.0
                    clock_ahead_ms: null
    Whoami:
      description: The name and the permissions of the token.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Whoami'
          examples:
            web:
              value:
                name: web
                stats: ['public/', 'shop/']
                get: ['public/', 'shop/']
                read: ['public/', 'shop/']
                write: ['shop/']
                admin: []
    Metrics:
      description: The metrics.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain; version=0.0.4; charset=utf-8:
          schema:
            type: string
          examples:
            beginning:
              value: |
                # HELP aryavarth_build_info The version that runs.
                # TYPE aryavarth_build_info gauge
                aryavarth_build_info{version="X.Y.Z"} 1
    ProbeOk:
      description: All checks passed.
      headers:
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            short:
              value: |
                ok
            verbose:
              value: |
                [+]replay ok
                [+]log ok
                [+]disk ok
                [+]drain ok
                ok
    NotReady:
      description: Not ready. The text lists the failed checks. If the server has no memory for it, the body is a problem.
      x-problems:
        - out-of-memory
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Retry-After:
          $ref: '#/components/headers/RetryAfter'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            starting:
              value: |
                [-]replay failed: 42.0 % of 1000000 bytes are read
                not ready
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            out-of-memory:
              value:
                type: /problems/out-of-memory
                title: Out of memory
                status: 503
    Help:
      description: Help.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ProblemPolicy'
        Link:
          $ref: '#/components/headers/Link'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            text:
              value: |
                Aryavarth, a key-value store with an HTTP API.
        text/html; charset=utf-8:
          schema:
            type: string
          examples:
            beginning:
              value: |
                <!doctype html>
    Openapi:
      description: This description.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/yaml:
          schema:
            type: string
          examples:
            beginning:
              value: |
                openapi: 3.1.0
    PageNotModified:
      description: If-None-Match names the current page.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    OpenapiJson:
      description: This description.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/json:
          schema:
            type: object
            required: [openapi, info, paths, components]
          examples:
            beginning:
              value:
                openapi: 3.1.0
                info:
                  title: Aryavarth
                paths: {}
                components: {}
    Docs:
      description: A page with every operation, a curl line for each, and a form that sends it.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ScriptPolicy'
        Vary:
          $ref: '#/components/headers/Vary'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/html; charset=utf-8:
          schema:
            type: string
            pattern: '^<!doctype html>'
          examples:
            beginning:
              value: |
                <!doctype html>
    Browse:
      description: 'The web UI: one page, with its style and its script inline.'
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Security-Policy:
          $ref: '#/components/headers/ScriptPolicy'
        Vary:
          $ref: '#/components/headers/Vary'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/html; charset=utf-8:
          schema:
            type: string
            pattern: '^<!doctype html>'
          examples:
            beginning:
              value: |
                <!doctype html>
    Style:
      description: A style sheet with a light and a dark theme.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/css; charset=utf-8:
          schema:
            type: string
          examples:
            beginning:
              value: |
                :root { color-scheme: light dark; }
    Module:
      description: The module. Pages of every origin may import it.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/ModuleCaching'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/javascript; charset=utf-8:
          schema:
            type: string
          examples:
            beginning:
              value: |
                // SPDX-License-Identifier: MIT
    ModuleNotModified:
      description: If-None-Match names the current page.
      headers:
        ETag:
          $ref: '#/components/headers/PageTag'
        Cache-Control:
          $ref: '#/components/headers/ModuleCaching'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
    ProblemPage:
      description: |
        The explanation of one error, or of all, in the format that `Accept` selects.
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Content-Encoding:
          $ref: '#/components/headers/GzipEncoding'
        Content-Security-Policy:
          $ref: '#/components/headers/ProblemPolicy'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            missing:
              value: |
                Key not found (key-not-found, status 404)

                Cause: There is no value under this key.
                Remedy: Check the key and its percent-encoding, or store a value first.
        text/html; charset=utf-8:
          schema:
            type: string
          examples:
            beginning:
              value: |
                <!doctype html>
        application/json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/ProblemType'
              - $ref: '#/components/schemas/ProblemTypes'
          examples:
            missing:
              value:
                type: /problems/key-not-found
                title: Key not found
                status: 404
                cause: There is no value under this key.
                remedy: 'Check the key and its percent-encoding, or store a value first.'
            all:
              value:
                problems:
                  - type: /problems/key-not-found
                    title: Key not found
                    status: 404
                    cause: There is no value under this key.
                    remedy: 'Check the key and its percent-encoding, or store a value first.'
    BadRequest:
      description: |
        The request is malformed: `bad-request`, `bad-target`, `bad-percent-encoding`, `bad-key-encoding`,
        `dot-segment`, `unknown-parameter`, `repeated-parameter`, `invalid-parameter`, `unexpected-body`,
        `bad-condition`, `bad-content-type`, `bad-content-encoding`, `bad-metadata`, `bad-ttl`, `bad-durability`,
        `content-range`, `bad-digest`, `digest-mismatch`, `bad-change`, `bad-form`, `bad-patch`.
      x-problems:
        - bad-request
        - bad-target
        - bad-percent-encoding
        - dot-segment
        - unknown-parameter
        - repeated-parameter
        - invalid-parameter
        - unexpected-body
        - bad-condition
        - bad-content-type
        - content-range
        - bad-digest
        - digest-mismatch
        - bad-key-encoding
        - bad-content-encoding
        - bad-metadata
        - bad-ttl
        - bad-durability
        - bad-change
        - bad-form
        - bad-patch
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            bad-percent-encoding:
              value:
                type: /problems/bad-percent-encoding
                title: Bad percent-encoding
                status: 400
                detail: a % in the path lacks its two hexadecimal digits
            unknown-parameter:
              value:
                type: /problems/unknown-parameter
                title: Unknown query parameter
                status: 400
                detail: this resource accepts no parameters
    TokenRequired:
      description: |
        The server runs with `--tokens`, and the request has no token, or an unknown or expired one. For a JWT,
        `detail` names the check that failed.
      x-problems:
        - token-required
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        WWW-Authenticate:
          $ref: '#/components/headers/WWWAuthenticate'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            token-required:
              value:
                type: /problems/token-required
                title: Token required
                status: 401
                detail: this needs a token
    NotAllowed:
      description: |
        The token lacks the permission that the request needs, or has it only for other keys. Whether the requested keys
        exist does not matter.
      x-problems:
        - not-allowed
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-allowed:
              value:
                type: /problems/not-allowed
                title: Not allowed
                status: 403
                detail: this needs the permission write, which the token does not have
    Forbidden:
      description: |
        The token lacks the permission that the request needs, or has it only for other keys. Or a browser sent a
        cross-origin request from an origin that is not in `--cors-origin`. A request with neither `Origin` nor
        `Sec-Fetch-Site` never counts as cross-origin.
      x-problems:
        - not-allowed
        - foreign-origin
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-allowed:
              value:
                type: /problems/not-allowed
                title: Not allowed
                status: 403
                detail: this needs the permission write, which the token does not have
            foreign-origin:
              value:
                type: /problems/foreign-origin
                title: Cross-origin request refused
                status: 403
                detail: web pages of its origin may not send a POST
    PutForbidden:
      description: |
        The token lacks the permission that the request needs, or has it only for other keys. Whether the requested keys
        exist does not matter.

        Or the write would add a key beyond the `keys=` of the token (`quota-exceeded`).
      x-problems:
        - not-allowed
        - quota-exceeded
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-allowed:
              value:
                type: /problems/not-allowed
                title: Not allowed
                status: 403
                detail: this needs the permission write, which the token does not have
            quota-exceeded:
              value:
                type: /problems/quota-exceeded
                title: Quota exceeded
                status: 403
                detail: the token allows no more keys here (keys=1000); delete some
    PostForbidden:
      description: |
        The token lacks the permission that the request needs, or has it only for other keys. Or a browser sent a
        cross-origin request from an origin that is not in `--cors-origin`. A request with neither `Origin` nor
        `Sec-Fetch-Site` never counts as cross-origin.

        Or the write would add a key beyond the `keys=` of the token (`quota-exceeded`).
      x-problems:
        - not-allowed
        - foreign-origin
        - quota-exceeded
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-allowed:
              value:
                type: /problems/not-allowed
                title: Not allowed
                status: 403
                detail: this needs the permission write, which the token does not have
            foreign-origin:
              value:
                type: /problems/foreign-origin
                title: Cross-origin request refused
                status: 403
                detail: web pages of its origin may not send a POST
            quota-exceeded:
              value:
                type: /problems/quota-exceeded
                title: Quota exceeded
                status: 403
                detail: the token allows no more keys here (keys=1000); delete some
    KeyNotFound:
      description: The key does not exist.
      x-problems:
        - key-not-found
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            key-not-found:
              value:
                type: /problems/key-not-found
                title: Key not found
                status: 404
                key: greeting
    MethodNotAllowed:
      description: This path does not support the method.
      x-problems:
        - method-not-allowed
      headers:
        Allow:
          $ref: '#/components/headers/Allow'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            method-not-allowed:
              value:
                type: /problems/method-not-allowed
                title: Method not allowed
                status: 405
                detail: 'allowed: GET, HEAD, OPTIONS'
    NoSuchResource:
      description: There is nothing at this path.
      x-problems:
        - no-such-resource
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            no-such-resource:
              value:
                type: /problems/no-such-resource
                title: No such resource
                status: 404
                detail: there is no error with this name
    PreconditionFailed:
      description: A precondition, such as a compare-and-swap, failed. Nothing was changed.
      x-problems:
        - precondition-failed
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            precondition-failed:
              value:
                type: /problems/precondition-failed
                title: Precondition failed
                status: 412
                detail: 'the current value has ETag "18"'
                key: greeting
    ValueTooLarge:
      description: |
        The body is longer than the maximum for values (`value-too-large`) or for transactions (`batch-too-large`).
        For a PATCH, the maximum is 1 MiB, also for the value before and after it. The `value=` of a token bounds the
        new value with its metadata, in every kind of write (`value-too-large`).
      x-problems:
        - value-too-large
        - batch-too-large
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            value-too-large:
              value:
                type: /problems/value-too-large
                title: Value too large
                status: 413
                detail: 'the body has 100000000 bytes; the limit is 67108864'
                key: greeting
    ResponseTooLarge:
      description: The keys of a multi-get do not fit on one page. Ask for fewer keys.
      x-problems:
        - response-too-large
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            response-too-large:
              value:
                type: /problems/response-too-large
                title: Response too large
                status: 413
                detail: 'a page ends at 1048576 bytes of text or 4194304 bytes of stored values, and holds only 2 of these keys'
    MultiGetTooLarge:
      description: The keys do not fit on one page, or the body is over 2 MiB (`value-too-large`). Ask for fewer keys.
      x-problems:
        - response-too-large
        - value-too-large
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            response-too-large:
              value:
                type: /problems/response-too-large
                title: Response too large
                status: 413
                detail: 'a page ends at 1048576 bytes of text or 4194304 bytes of stored values, and holds only 2 of these keys'
    UnsupportedPatch:
      description: The body is not a JSON merge patch by its Content-Type, or it has a Content-Encoding.
      x-problems:
        - unsupported-patch
      headers:
        Accept-Patch:
          $ref: '#/components/headers/AcceptPatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            unsupported-patch:
              value:
                type: /problems/unsupported-patch
                title: Unsupported patch format
                status: 415
                detail: 'send a JSON object with Content-Type: application/merge-patch+json'
                key: user/7
    UnusableForm:
      description: |
        The body is a form without exactly one file that can be stored. The detail has a command that works.
      x-problems:
        - unusable-form
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            unusable-form:
              value:
                type: /problems/unusable-form
                title: Unusable form
                status: 415
                detail: 'the form has no file; use: curl -T FILE http://127.0.0.1:8080/keys/greeting'
                key: greeting
    TooLong:
      description: The request target (`target-too-long`) or the key (`key-too-long`) is too long.
      x-problems:
        - target-too-long
        - key-too-long
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            key-too-long:
              value:
                type: /problems/key-too-long
                title: Key too long
                status: 414
                detail: 'the key has 1025 bytes; the limit is 1024'
    RangeNotSatisfiable:
      description: The range begins after the end of the value, or is empty.
      x-problems:
        - range-not-satisfiable
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Accept-Ranges:
          $ref: '#/components/headers/AcceptRanges'
        Content-Range:
          $ref: '#/components/headers/ContentRange'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            range-not-satisfiable:
              value:
                type: /problems/range-not-satisfiable
                title: Range not satisfiable
                status: 416
                detail: the value has 5 bytes
                key: greeting
    ExpectationFailed:
      description: Expect is something other than `100-continue`.
      x-problems:
        - expectation-failed
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            expectation-failed:
              value:
                type: /problems/expectation-failed
                title: Expectation failed
                status: 417
                detail: only 100-continue can be expected
    HostNotServed:
      description: |
        Protection against DNS rebinding: the name in `Host` is not one of the server's names. The server accepts IP
        addresses, `localhost`, subdomains of `.localhost` and the names in `--host-names`. If it listens on an address
        other than loopback and `--host-names` is empty, it accepts every name. This is checked before everything else.

        `port-for-probes`: the request came to the port of `--probe-listen`, which serves only the health probes.
      x-problems:
        - host-not-served
        - port-for-probes
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            host-not-served:
              value:
                type: /problems/host-not-served
                title: Host not served
                status: 421
                detail: '--host-names does not include evil.example'
            port-for-probes:
              value:
                type: /problems/port-for-probes
                title: Probe-only port
                status: 421
    TooManyRequests:
      description: |
        The caller has exceeded one of its limits (`too-many-requests`): its writes a second (`--user-writes`, or
        `writes=` in the token file), or its open streams, requests or large bodies (`--user-streams`). Nothing was
        changed, unless the problem has `deleted` or `line`.
      x-problems:
        - too-many-requests
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Retry-After:
          $ref: '#/components/headers/RetryAfter'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            too-many-requests:
              value:
                type: /problems/too-many-requests
                title: Too many requests
                status: 429
                key: greeting
                detail: the caller's limit is 20 writes a second
    HeadersTooLarge:
      description: All headers together are too large (`headers-too-large`), or the metadata is (`metadata-too-large`).
      x-problems:
        - headers-too-large
        - metadata-too-large
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            headers-too-large:
              value:
                type: /problems/headers-too-large
                title: Request headers too large
                status: 431
                detail: 'the headers have 20000 bytes; the limit is 16384'
            metadata-too-large:
              value:
                type: /problems/metadata-too-large
                title: Metadata too large
                status: 431
                detail: the metadata has more than 4096 bytes as JSON
                key: greeting
    ReadFailed:
      description: 'The stored data could not be read: `record-corrupt`, `io-error`, `internal-error`.'
      x-problems:
        - record-corrupt
        - io-error
        - internal-error
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            record-corrupt:
              value:
                type: /problems/record-corrupt
                title: Record damaged
                status: 500
                key: greeting
    WriteFailed:
      description: |
        `io-error`: nothing was stored. `outcome-unknown`: the write may or may not have been stored. The server then
        accepts no further writes, unless the cause was that its cluster lost the leader, or that it lost the connection
        to the shard that owns the key. Also `record-corrupt` and `internal-error`.
      x-problems:
        - io-error
        - outcome-unknown
        - record-corrupt
        - internal-error
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            outcome-unknown:
              value:
                type: /problems/outcome-unknown
                title: Outcome unknown
                status: 500
                key: greeting
    CompactionCancelled:
      description: A DELETE request cancelled the compaction. Segments that were already rewritten stay.
      x-problems:
        - compaction-cancelled
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            compaction-cancelled:
              value:
                type: /problems/compaction-cancelled
                title: Compaction cancelled
                status: 409
                detail: the compaction was cancelled
    ForeignBackup:
      description: |
        `lives-elsewhere`: another shard, which `detail` names, owns the key of a change, and the request cannot be
        proxied. `foreign-backup`, only in a cluster with a member of an older version: a line has a revision that the
        cluster has not reached. The lines before the refused line stay applied. A transaction has changed nothing.
      x-problems:
        - foreign-backup
        - lives-elsewhere
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            foreign-backup:
              value:
                type: /problems/foreign-backup
                title: Backup of another store
                status: 409
                detail: 'the line has revision 90, but the cluster is only at 7, so this is the backup of another store'
                line: 1
    StoreNotContinued:
      description: |
        The server's store ID differs from `store`, or the server no longer has all changes after `after`. Keep your
        backup. The problem says what to do.
      x-problems:
        - other-store
        - changes-forgotten
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            other-store:
              value:
                type: /problems/other-store
                title: Store ID mismatch
                status: 409
                detail: 'this is store 5161852333811861, and not store 2617428344422096; was its disk lost, or emptied?'
            changes-forgotten:
              value:
                type: /problems/changes-forgotten
                title: Changes no longer available
                status: 409
                detail: the store has dropped tombstones that came after revision 9
    PastNotKept:
      description: |
        The history does not reach back far enough (`--history`, `--history-except`). `since` in the problem is the time
        from which it is complete for the requested keys.
      x-problems:
        - past-not-kept
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            past-not-kept:
              value:
                type: /problems/past-not-kept
                title: History not retained
                status: 410
                detail: the history of that time is incomplete
                since: '2026-12-14T08:00:00.000Z'
    MembersUnchanged:
      description: The membership change was refused, for the reason in `detail`.
      x-problems:
        - members-unchanged
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            members-unchanged:
              value:
                type: /problems/members-unchanged
                title: Membership change refused
                status: 409
                detail: c.example:7070 is not a member
    PlaceUnchanged:
      description: The step of the move was refused, for the reason in `detail`. The prefix keeps its owner.
      x-problems:
        - place-unchanged
        - not-copied
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-copied:
              value:
                type: /problems/not-copied
                title: Target shard is behind
                status: 409
                detail: "'photos/' has changed up to 350240, and the copy has changes up to 350233"
    LockLost:
      description: |
        `lock-lost`: the client does not hold the lock. `lives-elsewhere`: another shard owns the lock, so `ID` cannot be
        checked. Nothing was stored.
      x-problems:
        - lock-lost
        - lives-elsewhere
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            lock-lost:
              value:
                type: /problems/lock-lost
                title: Lock lost
                status: 409
                detail: the lock has expired, or was released
    NotALock:
      description: 'With `lock`: the key with the suffix `.lock` has an ordinary value. Nothing was deleted.'
      x-problems:
        - not-a-lock
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            not-a-lock:
              value:
                type: /problems/not-a-lock
                title: Not a lock
                status: 409
                key: Gemfile.lock
    UpdateRefused:
      description: |
        The change is refused, and the value stays as it is. `not-a-number`: it is not a signed 64-bit integer.
        `out-of-range`: the result would pass `min`, `max` or 64 bits; `Aryavarth-Expires` says when the counter expires.
        `not-json`: the value is not JSON, is nested deeper than 64, or has a Content-Encoding. With `ID`, `lock-lost`: the
        client does not hold the lock; `lives-elsewhere`: another shard owns the lock.
      x-problems:
        - not-a-number
        - out-of-range
        - not-json
        - lock-lost
        - lives-elsewhere
      headers:
        Aryavarth-Expires:
          $ref: '#/components/headers/Expires'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            out-of-range:
              value:
                type: /problems/out-of-range
                title: Counter out of range
                status: 409
                detail: 'the counter is 100; 101 would be above 100'
                key: rate/ann
    LivesElsewhere:
      description: |
        The request spans several shards, which `detail` names. Nothing was changed. With `shards=all`, the owner of a
        range runs an older version and has given a part away; `deleted` then says what a delete has changed.
      x-problems:
        - lives-elsewhere
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            lives-elsewhere:
              value:
                type: /problems/lives-elsewhere
                title: Cross-shard request
                status: 409
                detail: 'photos/ is owned by http://b.example:8080'
    CompactionFailed:
      description: |
        The compaction failed (`io-error`, `record-corrupt`, `internal-error`). No data was lost. After
        `outcome-unknown` the server accepts no further writes, because it does not know whether what the compaction
        wrote is on disk.
      x-problems:
        - io-error
        - outcome-unknown
        - record-corrupt
        - internal-error
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            record-corrupt:
              value:
                type: /problems/record-corrupt
                title: Record damaged
                status: 500
    NotImplemented:
      description: '`unknown-method`, or `transfer-coding` for a Transfer-Encoding other than chunked.'
      x-problems:
        - unknown-method
        - transfer-coding
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            unknown-method:
              value:
                type: /problems/unknown-method
                title: Unknown method
                status: 501
                detail: 'methods are GET, HEAD, PUT, POST, PATCH, DELETE, OPTIONS'
    Unavailable:
      description: |
        The server cannot handle the request now: `starting`, `shutting-down`, `no-leader`, `leader-too-old`,
        `place-moves`, `place-unknown`, `place-unreachable`, `awaiting-data`, `jwks-unavailable`, `overloaded`,
        `too-many-bytes`, `too-many-connections`, `too-many-watchers`, `read-only`, `out-of-memory`. Nothing was
        changed, unless the problem has `deleted` or `line`. After POST `/compact`, `out-of-memory` can also mean that
        the compaction is finished and only its report is missing.

        `overloaded` also concerns reads of keys (load shedding), once they have queued for seconds. Health probes,
        reports and `/changes` are never shed.

        `jwks-unavailable` concerns any request with a JWT whose key the server lacks and cannot fetch now.

        `too-many-bytes` concerns bodies and values only. If the announced length does not fit, the response comes
        before `100 Continue`. A body longer than 1 MiB needs room for one MiB, and all such bodies together can use
        half of `--flight-bytes-max`.

        `read-only` also concerns every write while the disk hangs: a write or fsync of the log has not returned for 20
        seconds. `/readyz` fails meanwhile. Both end as soon as the disk responds.

        `too-many-connections` closes the connection. Health probes are answered on such a connection before it is
        closed.

        Without a JWT, `/`, `/openapi.yaml` and `/problems/` have only `too-many-connections` and `out-of-memory`,
        `/livez` only `out-of-memory`.
      x-problems:
        - starting
        - shutting-down
        - no-leader
        - leader-too-old
        - place-moves
        - place-unknown
        - place-unreachable
        - awaiting-data
        - jwks-unavailable
        - overloaded
        - too-many-bytes
        - too-many-connections
        - too-many-watchers
        - read-only
        - out-of-memory
      headers:
        Aryavarth-Store-Mismatch:
          $ref: '#/components/headers/StoreMismatch'
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        Retry-After:
          $ref: '#/components/headers/RetryAfter'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            starting:
              value:
                type: /problems/starting
                title: Starting
                status: 503
                detail: the log is being read
            read-only:
              value:
                type: /problems/read-only
                title: Read-only
                status: 503
                key: greeting
    NoSpace:
      description: |
        The disk is full or nearly full (`no-space`), or the memory has no room for new keys (`memory-full`).
        Nothing was stored.
      x-problems:
        - no-space
        - memory-full
      headers:
        Cache-Control:
          $ref: '#/components/headers/CacheControl'
        X-Content-Type-Options:
          $ref: '#/components/headers/ContentTypeOptions'
        Vary:
          $ref: '#/components/headers/Vary'
        Aryavarth-Seq:
          $ref: '#/components/headers/AryavarthSeq'
        X-Request-Id:
          $ref: '#/components/headers/RequestId'
        Server-Timing:
          $ref: '#/components/headers/ServerTiming'
        Access-Control-Allow-Origin:
          $ref: '#/components/headers/AllowOrigin'
        Access-Control-Expose-Headers:
          $ref: '#/components/headers/ExposeHeaders'
        Timing-Allow-Origin:
          $ref: '#/components/headers/TimingAllowOrigin'
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
          examples:
            no-space:
              value:
                type: /problems/no-space
                title: No space left
                status: 507
                key: greeting
            memory-full:
              value:
                type: /problems/memory-full
                title: No memory for new keys
                status: 507
                key: greeting
  schemas:
    Problem:
      type: object
      required: [type, title, status]
      properties:
        type:
          type: string
          description: A page of this server that explains the error.
          pattern: '^/problems/[a-z-]+$'
        title:
          type: string
        status:
          type: integer
          minimum: 400
          maximum: 599
        detail:
          type: string
          description: What exactly was wrong with this request.
        instance:
          type: string
          description: The ID of the request. Missing only if the server has no memory for it.
          pattern: '^urn:request:[A-Za-z0-9._~:@+=-]+$'
          examples: ['urn:request:9f1c03aa5b7d2e11-17']
        key:
          type: string
          description: The key of the request, or the key at which a listing failed, if it is valid UTF-8 without U+0000.
        key_b64:
          type: string
          contentEncoding: base64
          description: The same in base64, for all other keys.
        deleted:
          type: integer
          minimum: 0
          description: How many keys were deleted before the request failed.
        line:
          type: integer
          minimum: 1
          description: The line of the body that is wrong. The first one is 1.
        index:
          type: integer
          minimum: 0
          description: The position in the transaction of the change that the problem is about. The first one is 0.
            If several conditions fail, it is the first of these changes.
        seq:
          type: integer
          minimum: 0
          description: The current revision of the key, which is its ETag without quotes. 0 if the key does not exist.
        since:
          type: string
          format: date-time
          description: The time from which the history is complete.
        timeline:
          $ref: '#/components/schemas/Count'
          description: |
            Only if the parameter `timeline` does not match, as after a rollback of the disk: the timeline that has
            the revision `after` in this store. 0 if it is unknown.
    Change:
      type: object
      description: A line of the change feed, in the format of a log record. docs/reference/FORMAT.md explains every field.
      required: [seq, time, cmd]
      properties:
        seq:
          $ref: '#/components/schemas/Count'
          description: The revision of the change. In quotes it is the ETag of the value. 0 for a `Reset`.
        time:
          $ref: '#/components/schemas/Count'
          description: The time of the change, in Unix milliseconds.
        cmd:
          type: string
          enum: [Set, Part, Rm, Expire, Mark, Reset]
        store:
          $ref: '#/components/schemas/Count'
          description: |
            `Mark`: the store ID, for the parameter `store`. A new or emptied server has another store ID. Absent if the
            file `NODE` could not be written.
        timeline:
          $ref: '#/components/schemas/Count'
          description: |
            `Mark`: the timeline that has this revision, for the parameter `timeline`. Each start of a single node and
            each leader of a cluster begins a new one. Absent if it is unknown.
        partial:
          type: boolean
          description: |
            `Mark`: true if the token may read only some of the requested keys. The feed omits the others. Also true if
            the response has `Aryavarth-History-Except`. Otherwise absent.
        elsewhere:
          type: boolean
          description: |
            `Mark`: true if another shard owns some of the requested keys that the token may use (`/places`). The feed
            omits those keys, and shows their move as a delete. Otherwise absent.
        next:
          type: string
          description: |
            `Mark` of an undo plan or diff with `limit`: the parameter `next` of the next page. Absent on the last page.
        durable:
          $ref: '#/components/schemas/Count'
          description: Internal to the log. Clients can ignore it.
        batch:
          $ref: '#/components/schemas/Count'
          description: The revision of the last change of the same transaction.
        key:
          type: string
          description: The key, if it is valid UTF-8 without U+0000.
        key_b64:
          type: string
          contentEncoding: base64
          description: The key in base64, if it has other bytes.
        type:
          type: string
          description: The Content-Type of the value, if it has one.
        encoding:
          type: string
          description: The Content-Encoding of the value, if it has one.
        expires:
          $ref: '#/components/schemas/Count'
          description: The expiry time of the value, in Unix milliseconds.
        meta:
          type: object
          description: The metadata of the value, if it has any.
          additionalProperties:
            type: string
        sha256:
          type: string
          pattern: '^[0-9a-f]{64}$'
          description: The SHA-256 of the value, if it is known.
        prev:
          $ref: '#/components/schemas/Count'
          description: The revision of the value that this change replaced, if it is known.
        by:
          type: string
          description: |
            `Set`, `Rm`: the name of the token that made the change. Only clients that may write the key get it.
        upload:
          $ref: '#/components/schemas/Count'
          description: '`Part`: identifies the value to which the part belongs.'
        part:
          $ref: '#/components/schemas/Count'
          description: '`Part`: its position in the value, from 0.'
        value:
          type: string
          description: The value, or a part of one, if it is valid UTF-8 without U+0000.
        value_b64:
          type: string
          contentEncoding: base64
          description: The same in base64, if it has other bytes or is long.
        parts:
          type: object
          description: The value is in these `Part` lines.
          required: [upload, count, part_bytes, size]
          properties:
            upload:
              $ref: '#/components/schemas/Count'
            count:
              $ref: '#/components/schemas/Count'
            part_bytes:
              $ref: '#/components/schemas/Count'
            size:
              $ref: '#/components/schemas/Count'
        prefix:
          type: string
          description: '`Reset`: discard the keys with this prefix.'
        prefix_b64:
          type: string
          contentEncoding: base64
          description: '`Reset`: the prefix in base64, if it has other bytes.'
        crc:
          type: string
          pattern: '^[0-9a-f]{8}$'
          description: CRC-32C of the line up to this field. Missing if the value was left out.
    ExportedKey:
      type: object
      description: A line of `aryavarth export`, of a point-in-time read or of an undo plan.
      required: [cmd]
      properties:
        cmd:
          type: string
          enum: [Set, Rm, Part]
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        if_seq:
          $ref: '#/components/schemas/Count'
          description: |
            Compare-and-swap: the line applies only if the key has this revision. 0 means that the key must not exist.
        type:
          type: string
        encoding:
          type: string
        expires:
          $ref: '#/components/schemas/Count'
        meta:
          type: object
          additionalProperties:
            type: string
        sha256:
          type: string
        upload:
          $ref: '#/components/schemas/Count'
        part:
          $ref: '#/components/schemas/Count'
        value:
          type: string
        value_b64:
          type: string
          contentEncoding: base64
        parts:
          type: object
    NamedKey:
      description: A key of a multi-get. Only `key_b64` can have U+0000, or bytes that are not UTF-8.
      type: [string, object]
      minLength: 1
      minProperties: 1
      maxProperties: 1
      additionalProperties: false
      properties:
        key:
          type: string
          minLength: 1
        key_b64:
          type: string
          contentEncoding: base64
          minLength: 1
    BatchChange:
      type: object
      description: One change of a transaction. Has `key` or `key_b64`. A `Set` also has `value` or `value_b64`.
      required: [cmd]
      additionalProperties: false
      properties:
        cmd:
          type: string
          enum: [Set, Rm, Check]
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        if_seq:
          type: [integer, string]
          minimum: 0
          description: |
            Compare-and-swap: the revision that the key must have. 0 means that the key must not exist. The ETag, as a
            string, is accepted too.
        value:
          type: string
        value_b64:
          type: string
          contentEncoding: base64
        type:
          type: string
          description: The Content-Type.
        encoding:
          type: string
          description: The Content-Encoding.
        ttl:
          $ref: '#/components/schemas/Lifetime'
        expires:
          type: integer
          minimum: 1
          description: The expiry time in Unix milliseconds, instead of `ttl`.
        meta:
          type: object
          description: Metadata, as `Aryavarth-Meta-NAME` headers have it.
          additionalProperties:
            type: string
        sha256:
          type: string
          description: The SHA-256 of the value in hexadecimal digits. If it does not match, nothing is changed.
    Lifetime:
      description: |
        A TTL: the value expires after this time. Seconds, or a duration with the units `ms`, `s`, `m`, `h`, `d` and
        `w`, such as `15m`, `1.5h` or `1h30m`; at most 100 years. It is rounded up to whole seconds.
      oneOf:
        - type: number
          exclusiveMinimum: 0
          maximum: 3155760000
        - type: string
          pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h|d|w))+$'
    TtlOrNone:
      oneOf:
        - $ref: '#/components/schemas/Lifetime'
        - type: string
          const: none
    # Bodies have this under `*/*`. With an entry `application/json`, hey-api would JSON-encode text and files too.
    AnyBody:
      description: JSON, text or any other bytes. The server stores them as they are sent.
    JsonObject:
      type: object
      additionalProperties: true
    BatchResult:
      type: object
      required: [seqs]
      properties:
        seqs:
          type: array
          items:
            type: [integer, 'null']
    Restored:
      type: object
      required: [sets, removes, seq]
      properties:
        sets:
          $ref: '#/components/schemas/Count'
        removes:
          $ref: '#/components/schemas/Count'
        conflicts:
          type: integer
          minimum: 0
          description: |
            Number of lines that changed nothing, because their key did not have the revision in `if_seq`. Absent if no
            line had an `if_seq`.
        seq:
          $ref: '#/components/schemas/Count'
        partial:
          type: boolean
          enum: [true]
          description: |
            A `Mark` in the body said that its feed omits keys that its reader was not allowed to read. Those keys were
            not restored.
    ProblemType:
      type: object
      required: [type, title, status, cause, remedy]
      properties:
        type:
          type: string
          pattern: '^/problems/[a-z-]+$'
        title:
          type: string
        status:
          type: integer
          minimum: 400
          maximum: 599
        retry_after_seconds:
          type: integer
          minimum: 1
        cause:
          type: string
        remedy:
          type: string
    ProblemTypes:
      type: object
      required: [problems]
      properties:
        problems:
          type: array
          minItems: 1
          items:
            $ref: '#/components/schemas/ProblemType'
    Count:
      type: integer
      format: int64
      minimum: 0
    Compaction:
      type: object
      required:
        - state
        - run
        - runs
        - full
        - logs_before
        - logs_after
        - bytes_before
        - bytes_after
        - selected_logs
        - selected_bytes
        - scanned_bytes
        - written_bytes
        - records_kept
        - records_dropped
        - duration_seconds
      properties:
        state:
          type: string
          enum: [idle, running]
        run:
          $ref: '#/components/schemas/Count'
          description: The number of this compaction. The first since the store was opened has 1. If there was none, 0.
        runs:
          $ref: '#/components/schemas/Count'
          description: How many compactions have finished since the store was opened.
        full:
          type: boolean
          description: Whether it rewrites every segment that has a stale record.
        logs_before:
          $ref: '#/components/schemas/Count'
          description: Number of segments at the beginning.
        logs_after:
          $ref: '#/components/schemas/Count'
          description: Number of segments at the end, including the current one; 0 while it runs.
        bytes_before:
          $ref: '#/components/schemas/Count'
          description: Size of all segments at the beginning.
        bytes_after:
          $ref: '#/components/schemas/Count'
          description: Size of all segments at the end, including new writes; 0 while it runs.
        selected_logs:
          $ref: '#/components/schemas/Count'
          description: Number of segments to rewrite; 0 until they are selected.
        selected_bytes:
          $ref: '#/components/schemas/Count'
          description: Size of the segments to rewrite.
        scanned_bytes:
          $ref: '#/components/schemas/Count'
          description: How much of these segments has been read.
        written_bytes:
          $ref: '#/components/schemas/Count'
          description: How much has been written to their replacements.
        records_kept:
          $ref: '#/components/schemas/Count'
          description: Number of records kept.
        records_dropped:
          $ref: '#/components/schemas/Count'
          description: Number of records dropped.
        duration_seconds:
          type: number
          minimum: 0
        reclaimed_bytes:
          $ref: '#/components/schemas/Count'
          description: |
            How much smaller the log became, if the compaction succeeded. Old values stay on the disk as history;
            see `history_bytes` in `GET /stats`.
        result:
          type: string
          description: '`ok` or the name of a problem, for the last compaction that finished.'
          pattern: '^[a-z-]+$'
        error:
          type: string
          description: Why it failed.
    Page:
      type: object
      required: [keys, prefixes, next]
      properties:
        keys:
          type: array
          items:
            $ref: '#/components/schemas/ListedKey'
        prefixes:
          type: array
          items:
            description: |
              The common prefix of a group of keys, including the delimiter. An object if it is not valid UTF-8.
            oneOf:
              - type: string
              - type: object
                required: [key_b64]
                properties:
                  key_b64:
                    type: string
                    contentEncoding: base64
        next:
          type: [string, 'null']
          description: 'The pagination cursor: pass it to get the next page. Null on the last page.'
    ListedKey:
      type: object
      description: Has either `key` or `key_b64`.
      required: [seq, size]
      oneOf:
        - required: [key]
        - required: [key_b64]
      properties: &listed-key-members
        key:
          type: string
          description: The key, if it is valid UTF-8 without U+0000.
        key_b64:
          type: string
          contentEncoding: base64
        seq:
          type: integer
          minimum: 1
          description: The revision of the value. In quotes it is the ETag.
        size:
          type: integer
          minimum: 0
          description: Size of the value in bytes.
        type:
          type: string
          description: 'With `include=meta`: the stored Content-Type, if there is one.'
        modified:
          type: string
          format: date-time
          description: 'With `include=meta`: when the value was written.'
        encoding:
          type: string
          description: 'With `include=meta`: the stored Content-Encoding, if there is one.'
        expires:
          type: string
          format: date-time
          description: 'With `include=meta`: the expiry time, if the value has a TTL.'
        meta:
          type: object
          description: 'With `include=meta`: the stored metadata, if there is any.'
          additionalProperties:
            type: string
        by:
          type: string
          description: |
            With `include=by`: the name of the token that wrote the value. Only if the client may write the key.
        value:
          type: string
          description: |
            With `include=value`: the value, if it is valid UTF-8 without U+0000. Values over 1 MiB are left out.
        value_b64:
          type: string
          contentEncoding: base64
          description: The value in base64, if it has other bytes.
    EmptyBody:
      description: |
        No bytes. The members do not apply to an empty body. They keep the type that generators give a 201 the same as
        `ListedKey`, for code that sends `Prefer: return=representation`.
      maxLength: 0
      required: [seq, size]
      properties: *listed-key-members
    KeyHistory:
      type: object
      description: A page of the history of a key. Has either `key` or `key_b64`.
      required: [since, versions, next]
      properties:
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        since:
          type: [string, 'null']
          format: date-time
          description: The history is complete after this time. `null` if it is complete from the beginning.
        versions:
          type: array
          description: The newest change comes first.
          items:
            $ref: '#/components/schemas/KeyVersion'
        next:
          type: [string, 'null']
          description: 'The pagination cursor: pass it to get the next page. Null on the last page.'
    KeyVersion:
      type: object
      description: One change of a key. Only a `Set` has the size and the attributes of a value.
      required: [seq, cmd]
      properties:
        seq:
          $ref: '#/components/schemas/Count'
          description: The revision of the change. Pass it as `at` to get the value.
        cmd:
          type: string
          enum: [Set, Rm, Expire]
        modified:
          type: string
          format: date-time
        by:
          type: string
          description: The name of the token that made the change.
        size:
          $ref: '#/components/schemas/Count'
        type:
          type: string
        encoding:
          type: string
        expires:
          type: string
          format: date-time
        meta:
          type: object
          additionalProperties:
            type: string
    Log:
      type: object
      required: [since, partial, changes, next]
      properties:
        since:
          type: [string, 'null']
          format: date-time
          description: |
            The history of the prefix begins after this time. `null` if it reaches back to the store's beginning.
        partial:
          type: array
          description: |
            Why the log may lack changes of the requested range. Empty if it has all. A later page may have more reasons.
          items:
            $ref: '#/components/schemas/LogGap'
        changes:
          type: array
          description: The highest revision comes first.
          items:
            $ref: '#/components/schemas/LoggedChange'
        next:
          type: [string, 'null']
          description: 'The pagination cursor: pass it to get the next page. Null on the last page.'
    LogGap:
      type: object
      required: [reason]
      properties:
        reason:
          type: string
          description: |
            - `retention`: changes up to `since` were dropped. Those that are still stored are listed all the same.
            - `excepted`: the same for the keys with `prefix`, because of `--history-except`.
            - `restored`: a backup was restored at `since`, and a backup has no history.
            - `moved`: keys came from another shard at `since`, without their history.
            - `elsewhere`: another shard owns some of the keys.
            - `permission`: the token may write only some of the keys.

            Later versions may add reasons.
        since:
          type: string
          format: date-time
        prefix:
          type: string
        prefix_b64:
          type: string
          contentEncoding: base64
    LoggedChange:
      type: object
      description: A `KeyVersion` with its key. Has either `key` or `key_b64`.
      required: [seq, cmd]
      properties:
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        seq:
          $ref: '#/components/schemas/Count'
          description: The revision of the change. Pass it as `at` to get the value.
        cmd:
          type: string
          enum: [Set, Rm, Expire]
        modified:
          type: string
          format: date-time
        by:
          type: string
          description: The name of the token that made the change.
        size:
          $ref: '#/components/schemas/Count'
        type:
          type: string
        encoding:
          type: string
        expires:
          type: string
          format: date-time
        meta:
          type: object
          additionalProperties:
            type: string
        value:
          type: string
          description: With `include=value`, if the value is valid UTF-8 without U+0000.
        value_b64:
          type: string
          contentEncoding: base64
          description: With `include=value`, if the value has other bytes, or would have over 2 MiB as JSON text.
    Difference:
      type: object
      description: A line of a diff. Has either `key` or `key_b64`.
      required: [cmd, old, new]
      properties:
        cmd:
          type: string
          enum: [Diff]
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        old:
          $ref: '#/components/schemas/ComparedValue'
          description: Null if the key was added.
        new:
          $ref: '#/components/schemas/ComparedValue'
          description: Null if the key was deleted, or has expired.
    ComparedValue:
      type: [object, 'null']
      description: The `KeyVersion` that has set the value.
      required: [seq, cmd]
      properties:
        seq:
          $ref: '#/components/schemas/Count'
          description: The revision of the change. Pass it as `at` to get the value.
        cmd:
          type: string
          enum: [Set, Rm, Expire]
        modified:
          type: string
          format: date-time
        by:
          type: string
          description: The name of the token that made the change.
        size:
          $ref: '#/components/schemas/Count'
        type:
          type: string
        encoding:
          type: string
        expires:
          type: string
          format: date-time
        meta:
          type: object
          additionalProperties:
            type: string
        value:
          type: string
          description: With `include=value`, if the value is valid UTF-8 without U+0000.
        value_b64:
          type: string
          contentEncoding: base64
          description: With `include=value`, if the value has other bytes, or would have over 2 MiB as JSON text.
    ListedKeyOnly:
      type: object
      description: 'With `Prefer: keys-only`. Has either `key` or `key_b64`.'
      required: [seq]
      oneOf:
        - required: [key]
        - required: [key_b64]
      properties:
        key:
          type: string
        key_b64:
          type: string
          contentEncoding: base64
        seq:
          type: integer
          minimum: 1
    ListedPrefix:
      type: object
      description: Has either `prefix` or `prefix_b64`.
      oneOf:
        - required: [prefix]
        - required: [prefix_b64]
      properties:
        prefix:
          type: string
        prefix_b64:
          type: string
          contentEncoding: base64
    PageEnd:
      type: object
      required: [next]
      properties:
        next:
          type: [string, 'null']
    KeyCount:
      type: object
      required: [count]
      properties:
        count:
          type: integer
          minimum: 0
        bytes:
          type: integer
          minimum: 0
          description: |
            With `include=bytes`: the size of the records with the keys' current values, as in `live_bytes` of `/stats`.
    Whoami:
      type: object
      required: [name, stats, get, read, write, admin]
      properties:
        name:
          type: [string, 'null']
          description: The name of the token in the token file. For a JWT, the name of its issuer, a dot, and `sub`.
        sub:
          type: string
          pattern: '^([A-Za-z0-9_-]|~[0-9A-F]{2})+$'
          description: |
            Only for a JWT: its `sub`, as it stands in keys. Bytes other than letters, digits, `-` and `_` are `~XX`.
        expires:
          type: string
          format: date-time
          description: 'Only for a JWT: its `exp`.'
        unused_claims:
          type: array
          minItems: 1
          description: 'Only for a JWT: the claims that the token file names, and that gave no prefix.'
          items:
            type: object
            required: [claim, reason, detail]
            properties:
              claim:
                type: string
                description: The name of the claim, percent-encoded.
              reason:
                type: string
                enum: [missing, overage, empty, number, object, wrong_type, too_many]
              detail:
                type: string
                description: The reason as a sentence. It never quotes the JWT.
        stats:
          $ref: '#/components/schemas/AllowedPrefixes'
        get:
          $ref: '#/components/schemas/AllowedPrefixes'
        read:
          $ref: '#/components/schemas/AllowedPrefixes'
        write:
          $ref: '#/components/schemas/AllowedPrefixes'
        admin:
          $ref: '#/components/schemas/AllowedPrefixes'
        quotas:
          $ref: '#/components/schemas/Quotas'
          description: Only if some line of the token has `keys=` or `value=`.
    Quotas:
      type: array
      description: The lines of the token file that allow writes. A write needs one line whose limits it fits.
      items:
        type: object
        required: [prefix]
        properties:
          prefix:
            type: string
            description: Percent-encoded. The prefix of an issuer's line may have a `{CLAIM}`.
          keys:
            $ref: '#/components/schemas/Count'
            description: The most keys below the prefix, on each shard. Absent if there is no limit.
          value_bytes:
            $ref: '#/components/schemas/Count'
            description: The most bytes of a value with its metadata. Absent if there is no limit.
    AllowedPrefixes:
      type: array
      items:
        type: string
    Places:
      type: object
      description: The placement map, by prefix.
      additionalProperties:
        $ref: '#/components/schemas/Place'
    Place:
      type: object
      required: [state]
      properties:
        state:
          type: string
          enum: [here, copying, away, unknown]
          description: |
            `here`: this shard owns the prefix. `away`: the shard in `at` owns it. `copying`: the shard in `at` owns it,
            and this shard is receiving its keys. `unknown`: this shard has lost its placement map.
        at:
          type: string
          description: The URL of the shard that owns the prefix.
        to:
          type: string
          description: The URL of the target shard of a move that has begun.
        also:
          type: array
          maxItems: 8
          items:
            type: string
          description: More URLs of the shard in `at` or `to`, such as those of its other nodes.
        store:
          $ref: '#/components/schemas/Count'
          description: The shard ID of the shard in `at` or `to`.
        self:
          $ref: '#/components/schemas/Count'
          description: 'Only in the first entry: the shard ID of this shard. A request cannot change it.'
        backup:
          type: string
          description: 'Only with the state `unknown`: the placement map of the backup that was restored, as JSON. `{}`: the restore has not ended.'
        move:
          $ref: '#/components/schemas/Count'
          description: The revision that identifies the last move.
        copied:
          $ref: '#/components/schemas/Count'
          description: The target has all changes of the source shard up to this revision.
        timeline:
          $ref: '#/components/schemas/Count'
          description: |
            Only in the step that gives a prefix away: the `timeline` of the `Mark` whose `seq` is `copied`. The source
            refuses the step if that revision is of another timeline, as after a rollback of its disk.
        since:
          $ref: '#/components/schemas/Count'
          description: The revision at which this shard took over the prefix. The history of its keys begins there.
        claimed:
          $ref: '#/components/schemas/Count'
          description: The revision at which this shard last began to copy the keys.
    Cluster:
      type: object
      required: [leader, self, term, members]
      properties:
        leader:
          type: [string, 'null']
          description: The address of the leader, as in `--peers`. `null` if no leader is known.
        self:
          type: string
          description: The node that responded.
        term:
          $ref: '#/components/schemas/Count'
          description: 'The Raft term: the number of the last election.'
        members:
          type: array
          minItems: 1
          items:
            $ref: '#/components/schemas/Member'
    Member:
      type: object
      required: [address, role, connected, seq, lag, disk_full, data_lost, lagging, version, clock_ahead_ms]
      properties:
        address:
          type: string
          description: The address at which the other nodes reach this node, as in `--peers`.
        role:
          type: string
          enum: [leader, follower, joining, copy, removed]
          description: |
            `copy` is a read replica, which never counts toward the quorum. A removed node reports `removed` about
            itself, until it is stopped. The response to `remove` may also list that node as `removed`.
            `joining` is a new node that does not vote yet, or a voter that is copying the store.
        connected:
          type: boolean
          description: Whether the responding node is connected to this node.
        seq:
          type: [integer, 'null']
          minimum: 1
          description: |
            The Raft index of the node's last record, as the leader knows it. Records are changes and Raft's own
            entries. `null` if it is not known yet.
        lag:
          type: [integer, 'null']
          minimum: 0
          description: 'Replication lag: how many records the node lacks. `null` if that is not known.'
        disk_full:
          type: boolean
          description: Whether the node's disk has no room for records, as the leader knows it.
        data_lost:
          type: boolean
          description: |
            Whether the node at this address has lost the member's data. It does not count toward the quorum until it is
            replaced.
        lagging:
          type: boolean
          description: |
            Whether the node has not answered the leader, or has lacked committed records, for two election timeouts and
            at least two seconds.
        version:
          type: [string, 'null']
          description: The version of the node's program. `null` if the node has not reported it.
        clock_ahead_ms:
          type: [integer, 'null']
          description: |
            Clock skew: how many milliseconds the node's clock is ahead of the responding node's. Negative if it is
            behind, `null` if that is not known.
        room:
          type: [object, 'null']
          description: Only with `room`. `null` if the node is down, or runs a version that reports none.
          required: [disk_bytes, memory_bytes, stopped_by]
          properties:
            disk_bytes:
              $ref: '#/components/schemas/Count'
              description: The room for values. It counts history and stale data, but not the reserve for deletes.
            memory_bytes:
              type: [integer, 'null']
              description: The room for new keys. `null` if the node has no memory limit.
            stopped_by:
              type: [string, 'null']
              description: |
                `disk` or `memory` if the node replicates no more writes because that is full. Otherwise `null`.
        copying:
          type: [object, 'null']
          description: Only with `progress`. `null` unless the node is copying the store, or is opening its copy.
          required: [bytes, total_bytes]
          properties:
            bytes:
              $ref: '#/components/schemas/Count'
              description: How much the node has copied. 0 if that is not known.
            total_bytes:
              $ref: '#/components/schemas/Count'
              description: The size of the whole copy. 0 if that is not known.
            outdated:
              $ref: '#/components/schemas/Count'
              description: |
                Only with `room`. How often the node has had to copy data again, because of a compaction at another
                node. This rises for as long as the writes during one copy exceed that node's spare disk.
            stopped_by:
              type: [string, 'null']
              description: |
                Only with `room`. `disk` or `memory` if a new node waits because that is too small for the store.
                Otherwise `null`.
    Stats:
      type: object
      required:
        - version
        - durability
        - store
        - keys
        - keys_with_expiry
        - logs
        - log_bytes
        - live_bytes
        - stale_bytes
        - seq
        - index_bytes
        - disk_free_bytes
        - history_bytes
        - history_since
        - reads
        - sets
        - removes
        - expired
        - cache_bytes
        - evicted
        - cache_waits
        - groups
        - syncs
        - appended_bytes
        - queue_bytes
        - flight_bytes
        - recovered_records
        - recovered_torn_bytes
        - recovery_seconds
        - read_only
        - disk_full
      properties:
        version:
          type: string
        durability:
          type: string
          enum: [always, interval, never]
        store:
          $ref: '#/components/schemas/Count'
          description: The store ID, as in a `Mark` of the change feed.
        keys:
          $ref: '#/components/schemas/Count'
          description: Number of keys. Expired ones do not count.
        keys_with_expiry:
          $ref: '#/components/schemas/Count'
          description: How many of these keys have a TTL.
        logs:
          $ref: '#/components/schemas/Count'
          description: Number of segments.
        log_bytes:
          $ref: '#/components/schemas/Count'
          description: Size of all segments.
        live_bytes:
          $ref: '#/components/schemas/Count'
          description: Size of the records that hold current values.
        stale_bytes:
          $ref: '#/components/schemas/Count'
          description: Size of the records that a compaction could drop.
        seq:
          $ref: '#/components/schemas/Count'
          description: The revision of the last write.
        index_bytes:
          $ref: '#/components/schemas/Count'
          description: Memory used by the index.
        disk_free_bytes:
          $ref: '#/components/schemas/Count'
          description: Free space on the file system of the store.
        disk_reserve_bytes:
          $ref: '#/components/schemas/Count'
          description: The free space that only deletes and compaction may use. At least `--disk-reserve-bytes`.
        history_bytes:
          $ref: '#/components/schemas/Count'
          description: |
            Size of the directory `history`, which has the old values and tombstones that compactions dropped
            (`--history`).
        history_since:
          type: [string, 'null']
          format: date-time
          description: The history is complete after this time. `null` if it is complete from the beginning.
        reads:
          $ref: '#/components/schemas/Count'
          description: Since the start.
        sets:
          $ref: '#/components/schemas/Count'
          description: Since the start.
        removes:
          $ref: '#/components/schemas/Count'
          description: Since the start.
        expired:
          $ref: '#/components/schemas/Count'
          description: Number of values that have expired since the start.
        cache_bytes:
          $ref: '#/components/schemas/Count'
          description: The size beyond which this store evicts values (`--cache-bytes`). 0 if the store is not a cache.
        evicted:
          $ref: '#/components/schemas/Count'
          description: Number of values that were evicted since the start.
        cache_waits:
          $ref: '#/components/schemas/Count'
          description: Number of writes that have waited for room in the cache since the start.
        groups:
          $ref: '#/components/schemas/Count'
          description: Number of group commits. Writes divided by group commits tells how many writes share an fsync.
        syncs:
          $ref: '#/components/schemas/Count'
          description: Since the start.
        appended_bytes:
          $ref: '#/components/schemas/Count'
          description: Since the start.
        queue_bytes:
          $ref: '#/components/schemas/Count'
          description: Size of the writes that wait to be committed.
        flight_bytes:
          $ref: '#/components/schemas/Count'
          description: |
            Memory used by request bodies and by responses that clients have not received yet. At `--flight-bytes-max`,
            further bodies and values get 503 `too-many-bytes`.
        recovered_records:
          $ref: '#/components/schemas/Count'
          description: Number of records replayed at the start.
        recovered_torn_bytes:
          $ref: '#/components/schemas/Count'
          description: |
            Size of the torn tail: the incomplete end of the log that a crash left, and that the start truncated.
        recovery_seconds:
          type: number
          minimum: 0
        read_only:
          type: boolean
          description: Whether the store refuses writes until a restart, for example after a failed fsync.
        disk_full:
          type: boolean
          description: Whether the last write was refused because the disk was full.
        fault:
          type: string
          description: Why the store is read-only.
        memory_limit_bytes:
          $ref: '#/components/schemas/Count'
          description: 'Only with `?memory`: the memory limit. 0: none.'
        memory_keys_bytes:
          $ref: '#/components/schemas/Count'
          description: 'Only with `?memory`: the memory that the keys take.'
        memory_keys_bytes_max:
          $ref: '#/components/schemas/Count'
          description: 'Only with `?memory`: beyond this, new keys are refused or a cache evicts. 0: no limit.'
        history_dropped_early:
          type: boolean
          description: |
            Only with `?history`: since its start, the server has dropped history early, and `history_since` is
            still later than `--history` asks for.
        traffic:
          $ref: '#/components/schemas/Traffic'
        jwt:
          type: object
          description: Only if the token file has an issuer.
          required: [issuers, unmatched]
          properties:
            issuers:
              type: array
              items:
                $ref: '#/components/schemas/Issuer'
            unmatched:
              $ref: '#/components/schemas/JwtRequests'
              description: The tokens that fit no issuer line. Its `accepted` is the sum of all issuers.
    Issuer:
      type: object
      required: [name, jwks, keys, age_ms, requests, quotas]
      properties:
        name:
          type: string
        jwks:
          type: string
          description: The file or URL of the JWK set, as the token file has it.
        keys:
          $ref: '#/components/schemas/Count'
          description: The usable keys of the set.
        age_ms:
          type: [integer, 'null']
          minimum: 0
          description: The time since the set was last fetched or read. `null` if the node has no set.
        error:
          type: string
          description: Why the last fetch or read has failed. Absent if it has not.
        requests:
          $ref: '#/components/schemas/JwtRequests'
        quotas:
          $ref: '#/components/schemas/Quotas'
    JwtRequests:
      type: object
      description: The requests with a JWT that this node has got in the last five minutes.
      required: [accepted, refused, suspect, suspect_in_a_row]
      properties:
        accepted:
          $ref: '#/components/schemas/Count'
        refused:
          type: object
          description: The number for each reason that has occurred, such as `expired` or `unknown_key`.
          additionalProperties:
            $ref: '#/components/schemas/Count'
        suspect:
          $ref: '#/components/schemas/Count'
          description: The refusals that may mean that users are locked out. An expired JWT does not count.
        suspect_in_a_row:
          $ref: '#/components/schemas/Count'
          description: The suspect refusals since the last accepted JWT.
    Traffic:
      type: object
      description: |
        Only with `?traffic`: the requests for keys and changes that this node has answered in the last five minutes.
      required: [uptime_ms, step_ms, total, steps]
      properties:
        uptime_ms:
          $ref: '#/components/schemas/Count'
          description: The time since the server started.
        step_ms:
          $ref: '#/components/schemas/Count'
          description: The length of a step. Steps are counted from the start of the server.
        total:
          $ref: '#/components/schemas/TrafficStep'
          description: All steps together.
        steps:
          type: array
          minItems: 1
          maxItems: 60
          description: The oldest step comes first. The last one has not ended.
          items:
            $ref: '#/components/schemas/TrafficStep'
    TrafficStep:
      type: object
      required: [reads, writes, errors, p50_us, p99_us]
      properties:
        reads:
          $ref: '#/components/schemas/Count'
          description: GET, HEAD and PROPFIND requests with a status below 500.
        writes:
          $ref: '#/components/schemas/Count'
          description: Other requests with a status below 500, without OPTIONS.
        errors:
          $ref: '#/components/schemas/Count'
          description: Requests with a status from 500.
        p50_us:
          type: [integer, 'null']
          minimum: 0
          description: |
            The median latency in microseconds, estimated from the buckets of `aryavarth_http_request_duration_seconds`.
            At most 10 seconds. `null` if no request was timed.
        p99_us:
          type: [integer, 'null']
          minimum: 0
          description: The 99th percentile, likewise.
