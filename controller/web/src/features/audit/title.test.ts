import { expect, test } from 'vitest'
import { actionOf, eventTitle } from './title'

test.each([
  ['certificate.issue', 'ok', 'Certificate issued'],
  ['certificate.issue', 'refused', 'Certificate: attempt to issue'],
  ['user.add-factor', 'ok', 'User: factor added'],
  ['user.add-factor', 'failed', 'User: attempt to add factor'],
  ['api-key.create', 'ok', 'API key created'],
  ['dek.shred', 'ok', 'Data key shredded'],
  ['job.retry', 'ok', 'Job retried'],
  ['database-role.hand-back', 'ok', 'Database role handed back'],
  ['login.fail', 'denied', 'Login failed'],
  ['trust-rule.login', 'ok', 'Trust rule login'],
  ['audit.fork', 'failed', 'Audit logs differ'],
  ['csm.cluster.v1.Other', 'ok', 'csm.cluster.v1.Other'],
])('%s with the result %s', (action, result, title) => expect(eventTitle({ action, result })).toBe(title))

test.each([
  [' user disabled', 'user.disable'],
  ['User: attempt to disable', 'user.disable'],
  ['user.*', 'user.*'],
])('the filter %s finds %s', (typed, action) => expect(actionOf(typed, ['user.create', 'user.disable'])).toBe(action))
