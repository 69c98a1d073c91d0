// Goal: a topic definition turns a wrong body into a compile error.
// Method: `npm run typecheck` compiles this file, and fails for each `@ts-expect-error` whose line compiles. Nothing
// here is executed.
import { expectTypeOf } from 'vitest'
import { z } from 'zod'
import { defineRequest, defineTopic, type HearsayNode, type Topic } from '../src/index.ts'

interface Chat {
  text: string
}
declare const node: HearsayNode

const chat = defineTopic<Chat>('chat')
void node.topic(chat).publish({ text: 'hello' })
void node.topic(chat.for('lobby')).subscribe((body, { from, headers }) => {
  expectTypeOf(body).toEqualTypeOf<Chat>()
  expectTypeOf([from, headers.tenant]).toEqualTypeOf<(string | undefined)[]>()
})
// @ts-expect-error: a field of the wrong type
void node.topic(chat).publish({ text: 1 })
// @ts-expect-error: `for` keeps the type
void node.topic(chat.for(7)).publish('hello')
// @ts-expect-error: the body is missing
void node.topic(chat).publish()
// @ts-expect-error: the listener expects a different body type
void node.topic(chat).subscribe((body: number) => body)
// @ts-expect-error: the type argument contradicts the definition
void node.topic<number>(chat)
// @ts-expect-error: a handle cannot be widened, since it would then publish anything
void (node.topic(chat) satisfies Topic<unknown>)
// @ts-expect-error: a request definition cannot be used as a topic
void node.topic(defineRequest<Chat, void>('chat'))
// @ts-expect-error: header values are strings
void node.topic(chat).publish({ text: '' }, { headers: { count: 1 } })

// Publishers pass the schema's input type, and listeners receive its output type.
const lengths = defineTopic('lengths', { body: z.string().transform((text) => text.length) })
void node.topic(lengths.for(1)).publish('four')
void node.topic(lengths).subscribe((body) => expectTypeOf(body).toEqualTypeOf<number>())
// @ts-expect-error: `publish` takes the schema's input type, not its output type
void node.topic(lengths).publish(4)

void node.topic('plain').subscribe((body) => expectTypeOf(body).toEqualTypeOf<unknown>())
// @ts-expect-error: a type argument also constrains a topic that is given by name
void node.topic<Chat>('plain').publish(1)
