/* Reports in the change stream. */
#ifndef COLUMBA_GATEWAY_BACKEND_REPORTS_H
#define COLUMBA_GATEWAY_BACKEND_REPORTS_H

#include <columba.h>
#include <jansson.h>

/* Who reported whom and where, and the write timestamp. Texts and the reason are left to
 * ListReports. NULL: the record is not the first row of an open report, or there is no memory. */
json_t *report_record_json(const struct columba_record *record, uint64_t *out_stamp);

#endif
