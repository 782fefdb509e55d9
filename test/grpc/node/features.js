// The official Node SDK with its default settings. Arguments: features|failover|send ENDPOINT USER PASSWORD.
const assert = require('node:assert');
const readline = require('node:readline');
const { setTimeout: pause } = require('node:timers/promises');
const {
  ConsumeResult, ConsumeResultSuspend, FilterExpression, LitePushConsumerBuilder, Producer, PushConsumer, SimpleConsumer,
} = require('rocketmq-client-nodejs');

const [mode, endpoints, accessKey, accessSecret] = process.argv.slice(2);
const config = { endpoints, namespace: '', sessionCredentials: { accessKey, accessSecret } };
if (process.env.VERIFY_TLS) config.sslEnabled = true;
const COMMIT = 1;
const SQL = 2;
const producer = new Producer({ ...config, topic: mode === 'features' ? 'transaction' : 'orders', checker: { check: async () => COMMIT } });
const send = (topic, body, more = {}, transaction = undefined) => producer.send({ topic, body: Buffer.from(body), ...more }, transaction);
const subscribing = (topic, filter = '*') => ({ ...config, consumerGroup: topic, subscriptions: new Map([[topic, filter]]) });

async function consumerOf(topic, filter) {
  const consumer = new SimpleConsumer({ ...subscribing(topic, filter), awaitDuration: 1000 });
  await consumer.startup();
  return consumer;
}

async function next(consumer) {
  for (let i = 0; i < 30; i++) for (const message of await consumer.receive(1, 30000)) return message;
  throw new Error('no message came');
}

async function expectOnly(consumer, ...bodies) {
  for (const body of bodies) {
    const message = await next(consumer);
    assert.ok(message.body.toString() === body, `got ${message.body.subarray(0, 100)}`);
    await consumer.ack(message);
  }
  assert.deepEqual(await consumer.receive(1, 30000), []);
}

/** Polls for at most a minute. */
async function eventually(condition) {
  for (const end = Date.now() + 60000; Date.now() < end; await pause(100)) if (await condition()) return true;
  return false;
}

/** The listener fails with the body "b". */
function expectPushed(topic, bodies) {
  const calls = [];
  return new Promise((resolve, reject) => {
    const consume = message => {
      if (calls.push(message.body.toString()) === bodies.length) resolve([...calls]);
      return calls.at(-1) === 'b' ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
    };
    setTimeout(() => resolve(calls), 30000);
    new PushConsumer({ ...subscribing(topic), messageListener: { consume } }).startup().catch(reject);
  }).then(got => assert.equal(got.join(), bodies.join(), `got ${got}`));
}

const features = {
  'many topics': async () => {
    const topics = ['simple', 'push', 'fifo', 'delay', 'tags', 'sql', 'large', 'orders'];
    const subscriptions = new Map(topics.map(topic => [topic, '*']));
    const clients = [new Producer({ ...config, topic: topics }), new SimpleConsumer({ ...subscribing('many'), subscriptions })];
    assert.ok(await Promise.race([Promise.all(clients.map(one => one.startup())), pause(30000)]), 'startup() hangs');
  },
  'simple consumer': async () => {
    const sent = await send('simple', 'one', { tag: 'paid', keys: ['k1'], properties: new Map([['region', 'north']]) });
    const consumer = await consumerOf('simple');
    const got = await next(consumer);
    assert.deepEqual([got.messageId, got.tag, got.keys, got.properties.get('region')], [sent.messageId, 'paid', ['k1'], 'north']);
    await consumer.changeInvisibleDuration(got, 1000);
    await expectOnly(consumer, 'one');
    await consumer.shutdown();
  },
  'push consumer': async () => {
    await send('push', 'b');
    await expectPushed('push', ['b', 'b']);
  },
  'dead letters': async () => {
    await send('doomed', 'b');
    await expectPushed('doomed', ['b']);
    const dead = await consumerOf('dead');
    // The first dead letter creates the topic.
    assert.ok(await eventually(() => dead.subscribe('%DLQ%doomed', FilterExpression.SUB_ALL).then(() => true, () => false)));
    dead.unsubscribe('dead');
    await expectOnly(dead, 'b');
  },
  priority: async () => {
    // This SDK takes the priority 0 for none.
    for (const priority of [1, 3, 2]) await send('priority', `p${priority}`, { priority });
    await expectOnly(await consumerOf('priority'), 'p3', 'p2', 'p1');
  },
  filters: async () => {
    for (const topic of ['tags', 'sql'])
      for (const price of ['5', '50']) await send(topic, price, { tag: `t${price}`, properties: new Map([['price', price]]) });
    await expectOnly(await consumerOf('tags', 't5||other'), '5');
    await expectOnly(await consumerOf('sql', new FilterExpression('price > 10', SQL)), '50');
  },
  'lite topics': async () => {
    for (const body of ['a1', 'b1', 'a2']) await send('lite', body, { liteTopic: `room-${body[0]}` });
    const calls = [];
    const consume = message => (calls.push(message.body.toString()) === 1 ? ConsumeResultSuspend.of(100) : ConsumeResult.SUCCESS);
    const consumer = await new LitePushConsumerBuilder().setClientConfiguration(config).setConsumerGroup('lite').bindTopic('lite')
      .setMessageListener({ consume }).build();
    for (const [name, count] of [['room-a', 3], ['room-b', 4]]) {
      await consumer.subscribeLite(name);
      await eventually(() => calls.length >= count);
    }
    assert.equal(calls.join(), 'a1,a1,a2,b1', `got ${calls}`);
  },
  FIFO: async () => {
    for (const body of 'abc') await send('fifo', body, { messageGroup: 'customer' });
    await expectPushed('fifo', ['a', 'b', 'b', 'c']);
  },
  'delay and recall': async () => {
    const deliveryTimestamp = new Date(Date.now() + 20000);
    await producer.recallMessage('delay', (await send('delay', 'recalled', { deliveryTimestamp })).recallHandle);
    await send('delay', 'kept', { deliveryTimestamp });
    await expectOnly(await consumerOf('delay'), 'kept');
    assert.ok(Date.now() >= deliveryTimestamp.getTime());
  },
  transactions: async () => {
    const consumer = await consumerOf('transaction');
    for (const body of ['kept', 'orphan']) {
      const transaction = producer.beginTransaction();
      await send('transaction', body, {}, transaction);
      if (body === 'kept') await transaction.commit();
      await expectOnly(consumer, body);
    }
  },
  'large body': async () => {
    const body = 'x'.repeat(4000000);
    await send('large', body);
    await expectOnly(await consumerOf('large'), body);
  },
};

/** Sends and consumes. For each line of input it goes on for 500 messages, and reports on the time since the last line. */
async function failover() {
  const consumed = new Set();
  const consume = message => {
    consumed.add(message.body.toString());
    return ConsumeResult.SUCCESS;
  };
  await new PushConsumer({ ...subscribing('orders'), messageListener: { consume } }).startup();
  let lines = 1;
  readline.createInterface({ input: process.stdin }).on('line', () => lines++).on('close', () => process.exit(0));
  for (let sent = 0; ;) {
    let [failed, pauseMs, last] = [0, 0, Date.now()];
    for (let left = -1; left !== 0; await pause(2)) {
      if (await send('orders', `m${sent}`).then(() => true, () => false))
        [sent, pauseMs, last] = [sent + 1, Math.max(pauseMs, Date.now() - last), Date.now()];
      else failed++;
      if (left > 0) left--;
      else if (lines > 0) [lines, left] = [lines - 1, 500];
    }
    await eventually(() => consumed.size >= sent);
    console.log(JSON.stringify({ sent, failed, consumed: consumed.size, pauseMs }));
  }
}

producer.startup().then(async () => {
  if (mode === 'failover') await failover();
  const chosen = mode === 'send' ? { send: () => send('orders', 'one') } : features;
  const results = Object.entries(chosen).map(([name, feature]) => feature().then(() => `ok ${name}`, why => `FAILED ${name}: ${why}`));
  for (const line of await Promise.all(results)) console.log(line);
  await producer.shutdown();
  process.exit(0);
});
