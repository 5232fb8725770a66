/** The tables that orders and refunds use in place of the library's own. */
export const SUPPORT_TABLES = {
  records: 'claims',
  comparisons: 'compared_workflows',
  leases: 'leases',
  actions: 'operator_actions',
  calls: 'persistent_calls',
  hasTerms: true,
};
