# :1: a board file must be a map of fields
