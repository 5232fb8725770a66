-- Every feature is on. Processes of earlier releases read this during a rolling deploy.
-- It is an update, so that the trigger note_level_4 records from when a resolve has terms.
update settings set workflow_version = 5 where workflow_version < 5;
