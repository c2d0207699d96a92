# The application that the policy lets the store call. The store needs `db`.
mayCall: cache
