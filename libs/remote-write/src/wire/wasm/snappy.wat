;; Decompresses snappy blocks in an imported memory, reading at address 0 and writing at OUT.
;; Copies move 16 bytes at a time and may overshoot by 63. The next write overwrites the excess, and a spare page
;; follows the output.
;; Elements that write or copy the first KiB of output are noted below OUT, in five words each: start and end in the
;; block, then output start, output end and copy source relative to OUT.
;; A literal is its own source. wasm-instance.ts reads the notes.
(module
  ;; The memory holds 4 MiB of input, 8 MiB of output and a spare page. This must match wasm-instance.ts.
  (import "env" "memory" (memory 193))
  (global $OUT i32 (i32.const 0x400000))
  (global $NOTES i32 (i32.const 0x3ff000))
  ;; The 204th note is overwritten repeatedly, so a count of 203 means that notes may be missing.
  (global $LAST_NOTE i32 (i32.const 0x3fffdc))
  (global $NOTED i32 (i32.const 0x400400))

  ;; Each tag has a rule of eight bytes at 0x3fe800, below the notes: the element's length, the offset bits in the tag,
  ;; and a mask for the offset bits after it. A short literal gets the offset 16, which passes the fast path's checks.
  ;; Long literals and copies with four-byte offsets get 0, which does not.
  (start $writeRules)
  (func $writeRules
    (local $tag i32) (local $rule i32) (local $count i32)
    (loop $tags
      (local.set $rule (i32.add (i32.const 0x3fe800) (i32.shl (local.get $tag) (i32.const 3))))
      (local.set $count (i32.shr_u (local.get $tag) (i32.const 2)))
      (i32.store16 (local.get $rule) (i32.add (local.get $count) (i32.const 1)))
      (if (i32.eqz (i32.and (local.get $tag) (i32.const 3)))
        (then
          (i32.store16 offset=2 (local.get $rule)
            (select (i32.const 16) (i32.const 0) (i32.lt_u (local.get $count) (i32.const 60))))))
      (if (i32.eq (i32.and (local.get $tag) (i32.const 3)) (i32.const 1))
        (then
          (i32.store16 (local.get $rule) (i32.add (i32.and (local.get $count) (i32.const 7)) (i32.const 4)))
          (i32.store16 offset=2 (local.get $rule) (i32.shl (i32.shr_u (local.get $tag) (i32.const 5)) (i32.const 8)))
          (i32.store16 offset=4 (local.get $rule) (i32.const 0xff))))
      (if (i32.eq (i32.and (local.get $tag) (i32.const 3)) (i32.const 2))
        (then (i32.store16 offset=4 (local.get $rule) (i32.const 0xffff))))
      (br_if $tags (i32.lt_u (local.tee $tag (i32.add (local.get $tag) (i32.const 1))) (i32.const 256)))))

  ;; Decompresses the block in [0, $stop) to exactly $length bytes. The caller has read the length prefix and
  ;; checked that input and output fit. Returns the number of noted elements plus one, or 0 if the block is
  ;; corrupt.
  (func (export "inflate") (param $stop i32) (param $length i32) (result i32)
    (local $at i32) (local $to i32) (local $end i32) (local $tag i32) (local $count i32) (local $bits i32)
    (local $offset i32) (local $from i32) (local $next i32)
    (local $start i32) (local $source i32) (local $note i32) (local $kind i32) (local $rule i32)
    (local.set $note (global.get $NOTES))
    (local.set $to (global.get $OUT))
    (local.set $end (i32.add (global.get $OUT) (local.get $length)))

    ;; Skip the length varint.
    (loop $varint
      (local.set $tag (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (br_if $varint (i32.ge_u (local.get $tag) (i32.const 0x80))))

    (block $corrupt
      (loop $element
        ;; The fast path takes short literals and copies from at least 16 bytes back, if they need no note and are far
        ;; from both ends. It does not branch on an element's kind or length, which the processor cannot predict.
        (block $unusual
          (loop $usual
            (br_if $unusual (i32.gt_s (local.get $at) (i32.sub (local.get $stop) (i32.const 64))))
            (br_if $unusual (i32.gt_s (local.get $to) (i32.sub (local.get $end) (i32.const 64))))
            (local.set $tag (i32.load8_u (local.get $at)))
            (local.set $kind (i32.and (local.get $tag) (i32.const 3)))
            (local.set $count (i32.add (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 1)))
            ;; A copy's kind is also the size of its offset, unless that has four bytes.
            (local.set $next
              (i32.add
                (i32.add (local.get $at) (i32.const 1))
                (select (local.get $kind) (local.get $count) (local.get $kind))))
            (local.set $rule (i32.shl (local.get $tag) (i32.const 3)))
            (local.set $offset
              (i32.or
                (i32.load16_u offset=0x3fe802 (local.get $rule))
                (i32.and (i32.load16_u offset=1 (local.get $at)) (i32.load16_u offset=0x3fe804 (local.get $rule)))))
            (local.set $from (i32.sub (local.get $to) (local.get $offset)))
            ;; This also catches an offset that reaches before the output.
            (br_if $unusual (i32.lt_u (local.get $from) (global.get $NOTED)))
            (br_if $unusual (i32.lt_u (local.get $offset) (i32.const 16)))
            (local.set $from (select (local.get $from) (i32.add (local.get $at) (i32.const 1)) (local.get $kind)))
            (v128.store (local.get $to) (v128.load (local.get $from)))
            (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $from)))
            (v128.store offset=32 (local.get $to) (v128.load offset=32 (local.get $from)))
            (v128.store offset=48 (local.get $to) (v128.load offset=48 (local.get $from)))
            (local.set $at (local.get $next))
            (local.set $to (i32.add (local.get $to) (i32.load16_u offset=0x3fe800 (local.get $rule))))
            (br $usual)))

        (if (i32.ge_u (local.get $at) (local.get $stop))
          (then
            (br_if $corrupt (i32.ne (local.get $to) (local.get $end)))
            (return
              (i32.add
                (i32.const 1)
                (i32.div_u (i32.sub (local.get $note) (global.get $NOTES)) (i32.const 20))))))
        (local.set $start (local.get $at))
        (local.set $tag (i32.load8_u (local.get $at)))
        (local.set $at (i32.add (local.get $at) (i32.const 1)))

        (if (i32.eqz (i32.and (local.get $tag) (i32.const 3)))
          (then
            ;; A literal. $count is one less than its length, so that no length wraps around.
            (local.set $count (i32.shr_u (local.get $tag) (i32.const 2)))
            (if (i32.ge_u (local.get $count) (i32.const 60))
              (then
                ;; The length follows in one to four bytes. Like the native decoder, require four to remain.
                (br_if $corrupt (i32.lt_u (i32.sub (local.get $stop) (local.get $at)) (i32.const 4)))
                (local.set $bits (i32.shl (i32.sub (local.get $count) (i32.const 59)) (i32.const 3)))
                (local.set $count
                  (i32.and
                    (i32.load (local.get $at))
                    (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (local.get $bits)))))
                (local.set $at (i32.add (local.get $at) (i32.shr_u (local.get $bits) (i32.const 3))))))
            (br_if $corrupt (i32.ge_u (local.get $count) (i32.sub (local.get $stop) (local.get $at))))
            (br_if $corrupt (i32.ge_u (local.get $count) (i32.sub (local.get $end) (local.get $to))))
            (local.set $count (i32.add (local.get $count) (i32.const 1)))
            (local.set $from (local.get $at))
            (local.set $source (local.get $to))
            (local.set $at (i32.add (local.get $at) (local.get $count))))
          (else
            ;; A copy from $offset bytes back. The kind determines the size of the offset.
            (if (i32.eq (i32.and (local.get $tag) (i32.const 3)) (i32.const 1))
              (then
                (br_if $corrupt (i32.ge_u (local.get $at) (local.get $stop)))
                (local.set $count
                  (i32.add (i32.and (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 7)) (i32.const 4)))
                (local.set $offset
                  (i32.or
                    (i32.shl (i32.shr_u (local.get $tag) (i32.const 5)) (i32.const 8))
                    (i32.load8_u (local.get $at))))
                (local.set $at (i32.add (local.get $at) (i32.const 1))))
              (else
                (local.set $count (i32.add (i32.shr_u (local.get $tag) (i32.const 2)) (i32.const 1)))
                (if (i32.eq (i32.and (local.get $tag) (i32.const 3)) (i32.const 2))
                  (then
                    (br_if $corrupt (i32.lt_u (i32.sub (local.get $stop) (local.get $at)) (i32.const 2)))
                    (local.set $offset (i32.load16_u (local.get $at)))
                    (local.set $at (i32.add (local.get $at) (i32.const 2))))
                  (else
                    (br_if $corrupt (i32.lt_u (i32.sub (local.get $stop) (local.get $at)) (i32.const 4)))
                    (local.set $offset (i32.load (local.get $at)))
                    (local.set $at (i32.add (local.get $at) (i32.const 4)))))))
            (br_if $corrupt (i32.eqz (local.get $offset)))
            (br_if $corrupt (i32.gt_u (local.get $offset) (i32.sub (local.get $to) (global.get $OUT))))
            (br_if $corrupt (i32.gt_u (local.get $count) (i32.sub (local.get $end) (local.get $to))))
            (local.set $from (i32.sub (local.get $to) (local.get $offset)))
            (local.set $source (local.get $from))))

        (local.set $next (i32.add (local.get $to) (local.get $count)))
        (if (i32.lt_u (local.get $source) (global.get $NOTED))
          (then
            (i32.store (local.get $note) (local.get $start))
            (i32.store offset=4 (local.get $note) (local.get $at))
            (i32.store offset=8 (local.get $note) (i32.sub (local.get $to) (global.get $OUT)))
            (i32.store offset=12 (local.get $note) (i32.sub (local.get $next) (global.get $OUT)))
            (i32.store offset=16 (local.get $note) (i32.sub (local.get $source) (global.get $OUT)))
            (if (i32.lt_u (local.get $note) (global.get $LAST_NOTE))
              (then (local.set $note (i32.add (local.get $note) (i32.const 20)))))))
        (if (i32.ge_u (i32.sub (local.get $to) (local.get $from)) (i32.const 16))
          (then
            (loop $words
              (v128.store (local.get $to) (v128.load (local.get $from)))
              (local.set $from (i32.add (local.get $from) (i32.const 16)))
              (local.set $to (i32.add (local.get $to) (i32.const 16)))
              (br_if $words (i32.lt_u (local.get $to) (local.get $next)))))
          (else
            ;; Source and target overlap, so the pattern repeats.
            (loop $bytes
              (i32.store8 (local.get $to) (i32.load8_u (local.get $from)))
              (local.set $from (i32.add (local.get $from) (i32.const 1)))
              (local.set $to (i32.add (local.get $to) (i32.const 1)))
              (br_if $bytes (i32.lt_u (local.get $to) (local.get $next))))))
        (local.set $to (local.get $next))
        (br $element)))
    (i32.const 0)))
