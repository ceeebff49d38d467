import { NotificationTopic, type NotificationTopicOptions } from '../../src/nflog/notification-topic.ts';

/** Creates a notification log and waits until it follows its topic. */
export async function openNotificationTopic(options: NotificationTopicOptions): Promise<NotificationTopic> {
  const log = new NotificationTopic(options);
  await log.topic.follow();
  return log;
}
